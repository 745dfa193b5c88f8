"""A plugin of pytest that hides the developer's own HSM, logins, AWS account and CI run from all tests."""

import os
from collections.abc import Generator

import pytest

_PREFIXES = ("AWS_", "HSM", "CLOUDHSM_", "DESTINATION_CLOUDHSM_", "GITHUB_RUN_", "CI_PIPELINE_ID", "BUILD_TAG")
_OPTIONS_OF_THE_TESTS = ("HSMBRIDGE_SEED", "HSMBRIDGE_SOAK", "HSMBRIDGE_SOAK_SECONDS")


@pytest.hookimpl(wrapper=True)
def pytest_load_initial_conftests() -> Generator[None]:
    """Remove the variables before hsmbridge's own plugin acts on them, and before a test's module copies them."""
    for name in list(os.environ):
        if name.startswith(_PREFIXES) and name not in _OPTIONS_OF_THE_TESTS:
            del os.environ[name]
    return (yield)
