"""Selenium drivers for the system's Firefox and WebKitGTK. Playwright can only drive its own builds of those two."""

import atexit
import os
import shutil
import subprocess
import tempfile
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache

from browser_helpers import TIMEOUT_MS
from selenium import webdriver
from selenium.common import WebDriverException
from selenium.webdriver.support.wait import WebDriverWait

from tests.tiers import skip_or_fail


class NoShutdownRequest:
    def send_remote_shutdown_command(self):
        """Skip the request, which both drivers refuse. Selenium leaves the response open, and Python warns."""


class FirefoxService(NoShutdownRequest, webdriver.FirefoxService):
    pass


class WebKitService(NoShutdownRequest, webdriver.WebKitGTKService):
    pass


class WebKit(webdriver.WebKitGTK):
    def get(self, url):
        """Wait for the new page, because WebKitWebDriver can return while the old one is still there."""
        self.execute_script("window.isOldPage = true")
        super().get(url)
        has_loaded = "return !window.isOldPage && document.readyState === 'complete'"
        wait = WebDriverWait(self, TIMEOUT_MS / 1000, poll_frequency=0.1, ignored_exceptions=[WebDriverException])
        wait.until(lambda _: self.execute_script(has_loaded))


@contextmanager
def start_firefox() -> Iterator[webdriver.Firefox]:
    """Start Firefox with a profile of its own that has visited no page."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        shutil.copytree(_create_firefox_profile(), profile, symlinks=True, dirs_exist_ok=True)
        with _launch_firefox(profile) as driver:
            yield driver


@cache
def _create_firefox_profile() -> str:
    """Return a profile to copy. Firefox starts sooner when it doesn't have to set one up."""
    profile = tempfile.mkdtemp(prefix="queue-lab-firefox-")
    atexit.register(shutil.rmtree, profile, ignore_errors=True)
    _launch_firefox(profile).quit()
    return profile


def _launch_firefox(profile: str) -> webdriver.Firefox:
    binary = shutil.which("firefox-esr") or shutil.which("firefox")
    geckodriver = shutil.which("geckodriver")
    if not (binary and geckodriver):
        skip_or_fail("Firefox and geckodriver must both be on the PATH.")
    options = webdriver.FirefoxOptions()
    options.binary_location = binary
    for argument in ("--headless", "--profile", profile):
        options.add_argument(argument)
    try:
        return webdriver.Firefox(options=options, service=FirefoxService(geckodriver))
    except WebDriverException as error:  # For example, Ubuntu's `firefox` is a script that starts a snap.
        skip_or_fail(f"Firefox didn't start: {error.msg}")


@contextmanager
def start_webkit() -> Iterator[WebKit]:
    path = shutil.which("WebKitWebDriver")
    if not (path and shutil.which("Xvfb")):
        skip_or_fail("WebKitWebDriver and Xvfb must both be on the PATH.")
    with virtual_display() as display:
        service = WebKitService(path, env=os.environ | {"DISPLAY": display, "GDK_BACKEND": "x11"})
        with warnings.catch_warnings():
            # Selenium's WebKitGTK class uses an argument that Selenium itself has deprecated.
            warnings.filterwarnings("ignore", ".*remote_server_addr", DeprecationWarning)
            driver = WebKit(options=webdriver.WebKitGTKOptions(), service=service)
        with driver:
            yield driver


@contextmanager
def virtual_display() -> Iterator[str]:
    """Run an X server, because WebKitGTK has no headless mode. Yield its name, such as ":1"."""
    # With -displayfd, Xvfb picks a free display and prints its number once it's ready.
    command = ["Xvfb", "-displayfd", "1", "-screen", "0", "1920x1080x24", "-nolisten", "tcp", "-noreset"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as xvfb:
        try:
            number = xvfb.stdout.readline().strip()
            if not number:
                skip_or_fail("Xvfb didn't start.")
            yield f":{number}"
        finally:
            xvfb.terminate()
