"""The browser for the console's tests and its picture."""

from playwright.sync_api import Browser, Playwright

from support.needs import find_chromium

_QUIET = ("--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update")


def launch_chromium(driver: Playwright) -> Browser:
    """Start a Chromium without a window. Like a user's, it keeps pages in memory for the way back."""
    return driver.chromium.launch(
        executable_path=find_chromium(), args=_QUIET, ignore_default_args=["--disable-back-forward-cache"]
    )
