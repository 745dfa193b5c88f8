import application
import pytest


@pytest.mark.timeout(1, func_only=True)
def test_fails_for_its_time(cloudhsm, cloudhsm_provider):
    while True:
        application.sign_in_java()
