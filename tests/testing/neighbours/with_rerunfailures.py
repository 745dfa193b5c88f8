import application
import pytest


@pytest.mark.flaky(reruns=1)
def test_gets_a_new_hsm(cloudhsm, cloudhsm_provider, request):
    application.check(cloudhsm)
    assert request.node.execution_count == 2


@pytest.mark.flaky(reruns=1)
@pytest.mark.cloudhsm(as_aws=False)
def test_fails_for_a_finding_of_its_first_try(cloudhsm, request):
    if request.node.execution_count == 1:
        cloudhsm.session.record_finding("hkdf")
