# The whole plugin under a pytest before 7.4: it takes the settings, and fails the tests that need an HSM.

from typing import Any

import pytest

from bridge.testing.fixture_options import FIXTURES, OPTIONS


def pytest_addoption(parser: Any) -> None:
    """Accept the options and the ini settings."""
    for name, text in OPTIONS.items():
        parser.addini(f"cloudhsm_{name}", text)
        parser.addoption(f"--cloudhsm-{name.replace('_', '-')}", help=text)


def pytest_configure(config: Any) -> None:
    """Register the marker."""
    config.addinivalue_line("markers", "cloudhsm: give the test an HSM")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: Any) -> None:
    """Name the version for a test with the marker or a fixture."""
    if item.get_closest_marker("cloudhsm") or FIXTURES.intersection(getattr(item, "fixturenames", ())):
        message = f"hsmbridge needs pytest 7.4 or newer, and this is {pytest.__version__}: upgrade it with pip."
        pytest.fail(message, pytrace=False)
