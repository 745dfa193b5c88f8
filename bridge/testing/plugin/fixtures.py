"""The part of the pytest plugin that has its options and its fixtures."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing
from typing import TYPE_CHECKING, Any

import pytest

from bridge.testing.fixture_options import HELP, OPTIONS, POLICY
from bridge.testing.patches import unpatched_fixture
from bridge.testing.plugin.settings import (
    INI_TYPES,
    OTHER_HSM,
    class_path,
    configured,
    machine_variables,
    note_working_directory,
    properties_file,
    require_class_path,
    shape_of,
    without_traceback,
)

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.plugin.fixture_hsm import TestHsm
    from bridge.testing.plugin.jvm_loan import JvmLoan

_LOAN: pytest.StashKey[JvmLoan] = pytest.StashKey()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line options and ini settings."""
    for name, text in OPTIONS.items():
        kind: Any = INI_TYPES.get(name, "string")
        parser.addini(f"cloudhsm_{name}", text, kind)
        option = f"--cloudhsm-{name.replace('_', '-')}"
        parser.getgroup("cloudhsm").addoption(option, action="append", metavar="VALUE", help=text)


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker, and check the settings.

    Raises:
        pytest.UsageError: for a wrong type, level or accepted finding, or a mistake in hsmbridge.properties.
    """
    config.addinivalue_line("markers", f"cloudhsm({', '.join([*HELP, *POLICY])}): give the test an HSM")
    note_working_directory(config)
    settings = {name: configured(config, name) for name in OPTIONS}
    if any(settings[name] for name in (*POLICY, "properties")):
        from bridge.engine.errors import HsmError
        from bridge.testing.plugin.findings import configured_policy

        try:
            configured_policy(config, properties_file(config))
        except HsmError as error:
            raise pytest.UsageError(f"hsmbridge: {error.message}") from None


@pytest.fixture
def cloudhsm(_cloudhsm_of_test: TestHsm) -> TestHsm:
    """An HSM for this test, with a crypto user. It has nothing of earlier tests, because each is rolled back.

    During the test, HSMBRIDGE_HOME and the variables of both logins are set, so that programs that it starts use the
    same HSM. A Java program may still call ``login``, unless hsmbridge.properties has ``environment-login``.
    ``setup_method`` and earlier fixtures run before that, so let fixtures that need the HSM take this one.

    Members of its type, ``bridge.testing.api.TestHsm``:
        create_key(label, "ec secp256r1"), import_key(label, key), key(label), keys(): keys for Python code.
        home: the HSM's folder.
        user, password, admin_user, admin_password: the logins.
        session: all operations of the HSM, with handles and mechanisms, logged in as the crypto user.
        host, port, ca_file: the address for TLS, and its CA.
        pkcs11_library: a library that reaches this HSM without any variable; not on Windows.
        operations(label): what the HSM has done with the keys of a label, such as ``{"sign": 2}``.
        reset(), report(), drill(...), fault(...): see their docstrings.

    Read the address or the library before you start a program. The first read restarts the daemon, which ends
    programs' session keys. A session that outlives its test stays logged in for the tests with the same cluster.

    With hsmbridge.properties, the HSM has that file's users and keys, and variables such as HSMBRIDGE_KEYSTORE name its
    files. The library is among them only if a line has ``pkcs11`` in its key, because it takes a daemon. Modules and
    fixtures of a wider scope then have the variables too, and the keys that they create last as long as they do.

    The marker ``cloudhsm`` alone also gives an HSM, unless the test, a fixture or conftest.py sets HSMBRIDGE_HOME.
    That home then applies, needs its own login variables, and is not judged. A home under your own XDG_DATA_HOME or
    HOME applies only if conftest.py or a fixture of a wider scope has created it.
    """
    return _cloudhsm_of_test


@pytest.fixture
@unpatched_fixture
def _cloudhsm_of_test(request: pytest.FixtureRequest) -> Iterator[TestHsm]:
    """The marker asks for this name, because a project may call its own fixture ``cloudhsm``, such as a client."""
    from bridge.testing.plugin.findings import policy_of
    from bridge.testing.plugin.judging import PROPERTIES, judged
    from bridge.testing.plugin.jvm_loan import JvmLoan
    from bridge.testing.plugin.marker import VARIABLES, environment_logins, project_variables
    from bridge.testing.plugin.report import REPORTER
    from bridge.testing.plugin.scopes import hsm_for, machine_of

    __tracebackhide__ = True  # --showlocals would print passwords
    shape = shape_of(request.config, request.node)
    policy = policy_of(request.config, request.node)
    with without_traceback():
        lasting = hsm_for(request.config, request.node, policy, **environment_logins(request, shape))

    hsm = lasting.hsm
    with machine_of(request.config).lending(lasting), pytest.MonkeyPatch.context() as environment:
        request.config.stash[REPORTER].add_twin(hsm.twin_summary)
        request.node.stash[PROPERTIES] = hsm.properties

        for name in set(OTHER_HSM) - project_variables(request):
            environment.delenv(name, raising=False)
        with without_traceback():
            variables = machine_variables(request.config, hsm)
        variables |= {"HSMBRIDGE_HOME": str(hsm.home), "HSMBRIDGE_ADMIN_PASSWORD": hsm.admin_password}
        variables |= hsm.login_variables
        request.node.stash[VARIABLES] = variables
        for name, value in variables.items():
            environment.setenv(name, value)

        is_marked = request.node.get_closest_marker("cloudhsm") is not None
        loan = JvmLoan(hsm, class_path(request.config), lasting, has_file="properties" in shape, is_marked=is_marked)
        request.node.stash[_LOAN] = loan
        with judged(request, policy, hsm.observations), loan:
            yield hsm
        del request.node.stash[_LOAN]
        del request.node.stash[PROPERTIES]


@pytest.fixture(scope="session")
@unpatched_fixture
def _aws_process(pytestconfig: pytest.Config) -> Iterator[AwsEndpoint]:
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.plugin.project import in_project
    from bridge.testing.plugin.report import REPORTER
    from bridge.testing.run_report import observations_in

    with in_project(pytestconfig):
        endpoint = AwsEndpoint(fail_on="never")  # each test is judged by its own policy
    with endpoint:
        yield endpoint
        # A fixture of a wider scope may have kept a client.
        pytestconfig.stash[REPORTER].add_after_tests(observations_in(endpoint.home))


@pytest.fixture
@unpatched_fixture
def aws_endpoint(request: pytest.FixtureRequest, _aws_process: AwsEndpoint) -> Iterator[AwsEndpoint]:
    """An empty AWS with CloudHSM and KMS. During the test, the AWS_* variables point only to it.

    Members:
        url: the address of all services.
        access_key, secret_key: an access key with all permissions.
        variables: those that it has set, with no_proxy and NO_PROXY to bypass a proxy.
        session, client("kms"): a session and a client of boto3.
        active_cluster(): creates a cluster with a crypto user; its ``variables`` select it and log in.
        home: the ``--home`` for commands such as ``hsmbridge aws add-role``, until the next reset.
        now(): its time, whatever the test has done to the clock.
        reset(): deletes everything, as happens after each test. The address stays.
    """
    from bridge.production.report_file import observations_from_json
    from bridge.testing.plugin.findings import policy_of
    from bridge.testing.plugin.judging import judged
    from bridge.testing.plugin.marker import give_marked_hsm
    from bridge.testing.plugin.report import REPORTER
    from bridge.testing.run_report import observations_in

    def observations(*, take: bool = False) -> Counter[Observation]:
        return observations_from_json(_aws_process.uses) + observations_in(_aws_process.home, take=take)

    give_marked_hsm(request)
    policy = policy_of(request.config, request.node)
    _aws_process.let_pass(policy.declarations.accepted)
    shape = shape_of(request.config, request.node)
    before = _aws_process.shape
    _aws_process.shape = shape
    _aws_process.uses = []
    if shape != before:
        with without_traceback():
            _aws_process.reset()

    with pytest.MonkeyPatch.context() as environment:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            environment.delenv(name)
        for name, value in _aws_process.variables.items():
            environment.setenv(name, value)
        with judged(request, policy, observations):
            yield _aws_process

    request.config.stash[REPORTER].add_twin(_aws_process.twin_summary)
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

    If you start the JVM yourself, leave AWS's jar off its class path. The plugin adds hsmbridge's jar and
    ``cloudhsm_classpath``. This provider replaces one that you have registered, until the test ends. The marker
    ``cloudhsm`` does so too, unless you have chosen an HSM with ``bridge.jvm.start(home)`` or a system property.
    A provider object that your fixture has kept stays with its own HSM, and is not judged.
    """
    from bridge.testing.plugin.jvm import make_way_for_jvm
    from bridge.testing.plugin.jvm_loan import JvmLoan
    from bridge.testing.plugin.project import variables_for_jvm

    require_class_path(request.config)
    make_way_for_jvm()

    # A project may override the fixture `cloudhsm`, as with one HSM for all tests.
    loan = request.node.stash.get(_LOAN, None) or JvmLoan(cloudhsm, class_path(request.config))
    with closing(loan):
        with pytest.MonkeyPatch.context() as environment:
            # A JVM keeps the variables that it started with, and the next test has another login.
            for name in cloudhsm.login_variables:
                environment.delenv(name, raising=False)
            for name, value in variables_for_jvm(request.config).items():
                environment.setenv(name, value)
            provider = loan.provider()
        yield provider
