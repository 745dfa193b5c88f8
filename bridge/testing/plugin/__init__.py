# The pytest plugin. pytest finds it by itself, and it imports the HSM only for a test that uses one.

from typing import Any

import pytest

from bridge.testing.fixture_options import FIXTURES, HELP, INI_TYPES, OPTIONS, POLICY

_IS_NEW_ENOUGH = getattr(pytest, "version_tuple", ())[:2] >= (7, 4)

# Each imports only those before it: pytest warns of a plugin that was imported earlier.
_PARTS = ("fixtures", "project", "marker", "scopes", "report", "judging", "jvm") if _IS_NEW_ENOUGH else ()


def pytest_addoption(parser: Any, pluginmanager: Any) -> None:
    """Add the options and the ini settings, and load the parts. Any pytest must run the tests without an HSM."""
    for name, text in OPTIONS.items():
        parser.addini(f"cloudhsm_{name}", text, INI_TYPES.get(name, "string") if _IS_NEW_ENOUGH else None)
        option = f"--cloudhsm-{name.replace('_', '-')}"
        parser.getgroup("cloudhsm").addoption(option, action="append", metavar="VALUE", help=text)

    for part in _PARTS:
        pluginmanager.import_plugin(f"{__name__}.{part}")


def pytest_configure(config: Any) -> None:
    """Register the marker."""
    config.addinivalue_line("markers", f"cloudhsm({', '.join([*HELP, *POLICY])}): give the test an HSM")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: Any) -> None:
    """Fail a test that needs an HSM, if pytest is too old for the parts."""
    if not _IS_NEW_ENOUGH and (item.get_closest_marker("cloudhsm") or FIXTURES & {*getattr(item, "fixturenames", ())}):
        message = f"hsmbridge needs pytest 7.4 or newer, and this is {pytest.__version__}: upgrade it with pip."
        pytest.fail(message, pytrace=False)
