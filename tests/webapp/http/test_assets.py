import gzip

import brotli
import pytest
from flask import Flask

from webapp.http import assets

CODE = "// A comment.\nconst text = `a  =  b\n    // not a comment`;\n" + "run();\n" * 100


@pytest.fixture
def folder(tmp_path):
    files = {
        "main.js": f'import "./lib/dom.js";\n{CODE}',
        "lib/dom.js": 'export const worker = new URL("./worker.mjs", import.meta.url);',
        "lib/worker.mjs": "work();",
        "vendor/lib.js": 'import "./missing.js";' * 50,
        "vendor/lib.js.br": "precompressed",
        "vendor/lib.zip": "stored" * 100,
        "vendor/lib.zip.br": "precompressed",
        "vendor/pyodide/python.wasm": "binary",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


@pytest.fixture
def app(folder):
    app = Flask(__name__, static_folder=None)
    assets.install(app, folder, {"generated.json": b"{}"})
    return app


@pytest.fixture
def url(app):
    return app.jinja_env.globals["asset"]


def test_script_is_served_with_its_imports_and_with_hashed_references(client, url):
    response = client.get(url("main.js"))

    assert CODE in response.text
    assert f'new URL(".{url("lib/worker.mjs").removeprefix("/static")}", import.meta.url)' in response.text
    assert response.mimetype == "text/javascript"
    assert response.cache_control.immutable


@pytest.mark.parametrize("name", ["lib/dom.js", "lib/worker.mjs"])
def test_changing_a_file_changes_the_url_of_its_importer(folder, name):
    before = assets.load(folder)["main.js"].href
    (folder / name).write_text("export const changed = true;")

    assert assets.load(folder)["main.js"].href != before


@pytest.mark.parametrize(
    ("accepted", "encoding", "decode"), [("gzip, br", "br", brotli.decompress), ("gzip", "gzip", gzip.decompress)]
)
def test_best_accepted_encoding_is_sent(client, url, accepted, encoding, decode):
    response = client.get(url("main.js"), headers={"Accept-Encoding": accepted})

    assert response.content_encoding == encoding
    assert decode(response.data) == client.get(url("main.js")).data


@pytest.mark.parametrize("name", ["vendor/lib.js", "vendor/lib.zip"])
def test_precompressed_file_is_used(client, url, name):
    assert client.get(url(name), headers={"Accept-Encoding": "br"}).data == b"precompressed"


def test_etag_is_specific_to_the_encoding(client, url):
    headers = {"If-None-Match": client.get(url("main.js")).headers["ETag"]}

    assert client.get(url("main.js"), headers=headers).status_code == 304
    assert client.get(url("main.js"), headers=headers | {"Accept-Encoding": "br"}).status_code == 200


def test_webassembly_has_its_media_type(client, url):
    assert client.get(url("vendor/pyodide/python.wasm")).mimetype == "application/wasm"


def test_generated_file_is_served(client, url):
    assert client.get(url("generated.json")).json == {}


@pytest.mark.parametrize("path", ["main.js", "main.000000000000.js", "../pyproject.toml"])
def test_only_hashed_urls_are_served(client, path):
    assert client.get(f"/static/{path}").status_code == 404


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ('import "./gone.js";', "gone.js"),
        ('fetch("./gone.json");', "gone.json"),
        ('import "../main.js";', "circular"),
        ('fetch("../main.js");', "circular"),
    ],
)
def test_broken_and_circular_references_fail_at_startup(folder, source, message):
    (folder / "lib/dom.js").write_text(source)

    with pytest.raises(ValueError, match=message):
        assets.load(folder)
