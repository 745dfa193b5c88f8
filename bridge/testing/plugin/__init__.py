# The pytest plugin. pytest finds it by itself, and it imports the HSM only for a test that uses one.

from typing import Any

# Each imports only those before it: pytest warns of a plugin that was imported earlier.
_PARTS = ("fixtures", "project", "marker", "scopes", "report", "judging", "jvm")


def pytest_addoption(pluginmanager: Any) -> None:
    """Load the parts. They need pytest 7.4, and an older one must still run the tests without an HSM."""
    import pytest

    is_new_enough = getattr(pytest, "version_tuple", ())[:2] >= (7, 4)
    for part in _PARTS if is_new_enough else ["too_old"]:
        pluginmanager.import_plugin(f"{__name__}.{part}")
