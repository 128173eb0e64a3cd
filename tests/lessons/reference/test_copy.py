import shutil
import subprocess
import sys
from pathlib import Path

from lessons import reference


def test_a_copy_imports_under_another_name_without_the_project(tmp_path):
    copy = shutil.copytree(Path(reference.__file__).parent, tmp_path / "my_queue")
    imports = "; ".join(f"import my_queue.{path.stem}" for path in copy.glob("[!_]*.py"))
    assert "my_queue.worker" in imports

    # -E ignores PYTHONPATH and -S hides installed packages, which leaves the copy and the standard library.
    subprocess.run([sys.executable, "-E", "-S", "-c", imports], cwd=tmp_path, check=True)
