"""The part of the pytest plugin that has its fixtures."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing
from typing import TYPE_CHECKING, Any

import pytest

from bridge.testing.fixture_options import OPTIONS, POLICY
from bridge.testing.patches import unpatched_fixture
from bridge.testing.plugin import settings

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.plugin.fixture_hsm import TestHsm
    from bridge.testing.plugin.jvm_loan import JvmLoan

_LOAN: pytest.StashKey[JvmLoan] = pytest.StashKey()


def pytest_configure(config: pytest.Config) -> None:
    """Check the settings.

    Raises:
        pytest.UsageError: for a wrong type, level or accepted finding, or a mistake in hsmbridge.properties.
    """
    settings.note_working_directory(config)
    values = {name: settings.configured(config, name) for name in OPTIONS}
    if any(values[name] for name in (*POLICY, "properties")):
        from bridge.engine.errors import HsmError
        from bridge.testing.plugin.findings import configured_policy

        try:
            configured_policy(config, settings.properties_file(config))
        except HsmError as error:
            raise pytest.UsageError(f"hsmbridge: {error.message}") from None


@pytest.fixture
def cloudhsm(_cloudhsm_of_test: TestHsm) -> TestHsm:
    """An HSM for this test, with a crypto user. It has nothing of earlier tests, because each is rolled back.

    During the test, HSMBRIDGE_HOME and the variables of both logins are set, so that programs that it starts use the
    same HSM. A Java program may still call ``login``, unless hsmbridge.properties has ``environment-login``.
    ``setup_method`` and earlier fixtures run before that, so let fixtures that need the HSM take this one.

    Its type is ``bridge.testing.api.TestHsm``, with create_key(label, "ec secp256r1"), import_key(label, key),
    key(label), keys(), user, password, pkcs11_library, operations(label) and more. pydoc lists them.

    With hsmbridge.properties, the HSM has that file's users and keys, and variables such as HSMBRIDGE_KEYSTORE name its
    files. The library is among them only if a line has ``pkcs11`` in its key, because it takes a daemon. Modules and
    fixtures of a wider scope then have the variables too, and the keys that they create last as long as they do.

    A test with only the marker ``cloudhsm`` gets this HSM too, unless your conftest.py or fixtures have chosen a home
    of their own. See "Which HSM a test gets" in docs/reference/pytest.md.
    """
    return _cloudhsm_of_test


@pytest.fixture
@unpatched_fixture
def _cloudhsm_of_test(request: pytest.FixtureRequest) -> Iterator[TestHsm]:
    """The marker asks for this name, because a project may call its own fixture ``cloudhsm``, such as a client."""
    from bridge.testing.plugin import findings, judging, jvm_loan, marker, report, scopes

    __tracebackhide__ = True  # --showlocals would print passwords
    shape = settings.shape_of(request.config, request.node)
    policy = findings.policy_of(request.config, request.node)
    with settings.without_traceback():
        lasting = scopes.hsm_for(request.config, request.node, policy, **marker.environment_logins(request, shape))

    hsm = lasting.hsm
    with scopes.machine_of(request.config).lending(lasting), pytest.MonkeyPatch.context() as environment:
        request.config.stash[report.REPORTER].add_twin(hsm.twin_summary)
        request.node.stash[judging.PROPERTIES] = hsm.properties

        for name in set(settings.OTHER_HSM) - marker.project_variables(request):
            environment.delenv(name, raising=False)
        with settings.without_traceback():
            variables = settings.machine_variables(request.config, hsm)
        variables |= {"HSMBRIDGE_HOME": str(hsm.home), "HSMBRIDGE_ADMIN_PASSWORD": hsm.admin_password}
        variables |= hsm.login_variables
        request.node.stash[marker.VARIABLES] = variables
        for name, value in variables.items():
            environment.setenv(name, value)

        is_marked = request.node.get_closest_marker("cloudhsm") is not None
        loan = jvm_loan.JvmLoan(hsm, settings.class_path(request.config), lasting, is_marked=is_marked)
        request.node.stash[_LOAN] = loan
        with judging.judged(request, policy, hsm.observations), loan:
            yield hsm
        del request.node.stash[_LOAN]
        del request.node.stash[judging.PROPERTIES]


@pytest.fixture(scope="session")
@unpatched_fixture
def _aws_process(pytestconfig: pytest.Config) -> Iterator[AwsEndpoint]:
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.plugin import project, report
    from bridge.testing.run_report import observations_in

    with project.in_project(pytestconfig):
        endpoint = AwsEndpoint(fail_on="never")  # each test is judged by its own policy
    with endpoint:
        yield endpoint
        # A fixture of a wider scope may have kept a client.
        pytestconfig.stash[report.REPORTER].add_after_tests(observations_in(endpoint.home))


@pytest.fixture
@unpatched_fixture
def aws_endpoint(request: pytest.FixtureRequest, _aws_process: AwsEndpoint) -> Iterator[AwsEndpoint]:
    """An empty AWS with CloudHSM and KMS. During the test, the AWS_* variables point only to it.

    Its type is ``bridge.testing.api.AwsEndpoint``, with url, client("kms"), active_cluster() and more.
    """
    from bridge.production.report_file import observations_from_json
    from bridge.testing.plugin import findings, judging, marker, report
    from bridge.testing.run_report import observations_in

    def observations(*, take: bool = False) -> Counter[Observation]:
        return observations_from_json(_aws_process.uses) + observations_in(_aws_process.home, take=take)

    marker.give_marked_hsm(request)
    policy = findings.policy_of(request.config, request.node)
    _aws_process.let_pass(policy.declarations.accepted)
    shape = settings.shape_of(request.config, request.node)
    before = _aws_process.shape
    _aws_process.shape = shape
    _aws_process.uses = []
    if shape != before:
        with settings.without_traceback():
            _aws_process.reset()

    with pytest.MonkeyPatch.context() as environment:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            environment.delenv(name)
        for name, value in _aws_process.variables.items():
            environment.setenv(name, value)
        with judging.judged(request, policy, observations):
            yield _aws_process

    request.config.stash[report.REPORTER].add_twin(_aws_process.twin_summary)
    # The next test may have no twin, and its KMS keys take time.
    _aws_process.shape = {name: value for name, value in shape.items() if name not in ("twin", "properties")}
    _aws_process.reset()


@pytest.fixture
@unpatched_fixture
def cloudhsm_provider(request: pytest.FixtureRequest, cloudhsm: TestHsm) -> Iterator[Any]:
    """The JCE provider of this test's ``cloudhsm``, logged in and registered as CloudHSM in a JVM of this process.

    Unless the project has started a JVM, the first such test does; ``jpype.JClass`` reaches its classes,
    and those of the setting ``cloudhsm_classpath``. ``JClass`` runs a class's static initializer, so call it in a test,
    or in a fixture that takes this one. A static field may keep a key only if hsmbridge.properties declares it.

    Your class may create one provider in each test. With hsmbridge.properties, that provider replaces this one, and is
    not logged in unless the file has ``environment-login``. In a static field, it stays logged in for the tests with
    the same cluster. A forgotten ``login`` goes unnoticed if the class takes the fixture's provider, or runs in another
    process.

    If you start the JVM yourself, leave AWS's jar off its class path. Until the test ends, this provider replaces one
    that you have registered. See "Your own JVM" in docs/reference/pytest.md.
    """
    from bridge.testing.plugin import jvm, jvm_loan, project

    settings.require_class_path(request.config)
    jvm.make_way_for_jvm()

    # A project may override the fixture `cloudhsm`, as with one HSM for all tests.
    loan = request.node.stash.get(_LOAN, None) or jvm_loan.JvmLoan(cloudhsm, settings.class_path(request.config))
    with closing(loan):
        with pytest.MonkeyPatch.context() as environment:
            # A JVM keeps the variables that it started with, and the next test has another login.
            for name in cloudhsm.login_variables:
                environment.delenv(name, raising=False)
            for name, value in project.variables_for_jvm(request.config).items():
                environment.setenv(name, value)
            provider = loan.provider()
        yield provider
