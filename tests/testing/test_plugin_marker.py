"""The marker cloudhsm without a fixture."""

import pytest

from testing.pytest_runs import run

pytestmark = pytest.mark.programs

CONFTEST = """
import pytest

def pytest_collection_modifyitems(items):
    for item in items:
        if "hook" in item.name:
            item.add_marker(pytest.mark.cloudhsm(mode="fips"))
"""

TESTS = """
import os, shutil, subprocess, unittest
from contextlib import closing

import pytest
from jpype import JClass

from bridge import jvm
from bridge.cluster import Cluster
from bridge.engine import Role
from bridge.store import default_home
from bridge.testing.hsm import TemporaryHsm

fips = pytest.mark.cloudhsm(mode="fips", fail_on="may-fail")


def mode():
    with closing(Cluster(default_home())) as cluster:
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, os.environ["HSM_USER"], os.environ["HSM_PASSWORD"].encode())
        return session.settings.mode


@fips
def test_is_judged():
    command = "hsmbridge key generate-asymmetric-pair ec --curve ed25519 --public-label a --private-label b"
    subprocess.run(command.split())


def test_leaves_no_variable_to_the_next_test(monkeypatch, cloudhsm):
    monkeypatch.setenv("HSMBRIDGE_HOME", "elsewhere")


@pytest.mark.parametrize("is_marked", [pytest.param(True, marks=fips), False])
def test_parameter(is_marked):
    assert default_home().exists() == is_marked


def test_hook():
    assert mode() == "fips"


@fips
class TestUnittest(unittest.TestCase):
    def setUp(self):
        self.mode = mode()

    def test_it(self):
        assert self.mode == "fips"


@fips
class TestWithAws:
    @pytest.fixture
    def cloudhsm(self, aws_endpoint):
        return aws_endpoint.client("cloudhsmv2")

    def setup_method(self):
        self.mode = mode()

    def test_it(self, aws_endpoint):
        assert self.mode == "fips"


@pytest.fixture(scope="module")
def own():
    with TemporaryHsm(users={"carol": "carols-password"}) as hsm:
        yield hsm


@fips
def test_own_home_in_the_body(own, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_HOME", str(own.home))
    assert mode() == "non-fips"


@pytest.fixture(scope="class")
def chosen(own):
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("HSMBRIDGE_HOME", str(own.home))
        yield


@fips
def test_own_home_in_a_wider_scope(chosen):
    assert mode() == "non-fips"


@pytest.fixture(scope="class")
def own_pin(own):
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("CLOUDHSM_ROLE", "admin")
        environment.setenv("CLOUDHSM_PIN", f"admin:{own.admin_password}")
        yield


@fips
def test_own_home_by_option(own, own_pin):
    create = "hsmbridge user create --username dave --role crypto-user --password daves-password --home"
    subprocess.run([*create.split(), own.home], check=True)


@pytest.fixture(scope="class", params=[True, False])
def has_own_default_home(request, own, tmp_path_factory):
    with pytest.MonkeyPatch.context() as environment:
        for name in ("HSMBRIDGE_HOME", "HSMBRIDGE_CONFIG"):
            environment.delenv(name, raising=False)
        for name in ("XDG_DATA_HOME", "LOCALAPPDATA"):
            environment.setenv(name, str(tmp_path_factory.mktemp("data")))
        if request.param:
            shutil.copytree(own.home, default_home())
        yield request.param


@fips
def test_own_data_folder(has_own_default_home):
    assert ("HSMBRIDGE_HOME" not in os.environ) == has_own_default_home


@fips
def test_the_fixture_overrides_it(chosen, cloudhsm):
    assert mode() == "fips"


@pytest.fixture(scope="class")
def developers_provider(own):
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("HSMBRIDGE_HOME", str(own.home))
        jvm.start()
    yield
    jvm.stop()


@fips
def test_projects_jvm(developers_provider, own):
    JClass("java.security.KeyPairGenerator").getInstance("EC", "CloudHSM").generateKeyPair()
    assert "generate" not in str(own.report()["operations"])


@pytest.mark.cloudhsm(mode="fibs")
def test_mistake():
    pass
"""


def test_the_marker_alone_gives_an_hsm_unless_the_project_has_chosen_one(machine, tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)

    output = run(machine, tmp_path, TESTS, "--showlocals")

    assert " 1 failed, 13 passed, 1 error in " in output, output
    assert "FAILED test_it.py::test_is_judged - Failed: This would fail" in output
    assert "with a variable, as for test_it.py::test_own_home_in_a_wider_scope." in output
    assert "carols-password" not in output


EXPECTS_ANOTHER = """
import pytest

from bridge.store import default_home


@pytest.mark.cloudhsm
def test_marked():
    assert default_home().name == "nowhere"


@pytest.mark.cloudhsm
def test_with_the_fixture(cloudhsm):
    assert default_home().name == "nowhere"


def test_without_the_marker():
    assert default_home().name == "nowhere"
"""


def test_a_failure_says_that_the_marker_has_replaced_the_home_of_the_job(machine, tmp_path):
    output = run(machine, tmp_path, EXPECTS_ANOTHER)

    assert " 2 failed, 1 passed in " in output
    hint = f"this test's HSM. If the test needs that of HSMBRIDGE_HOME={tmp_path / 'nowhere'}, take the marker off it."
    assert output.count(hint) == 1


def test_it_says_so_to_a_test_that_moves_its_home_folder(machine, tmp_path):
    for name in ("HSMBRIDGE_HOME", "HSMBRIDGE_CONFIG"):
        del machine.environment[name]
    assert "If the test needs another, such as one below HOME, " in run(machine, tmp_path, EXPECTS_ANOTHER)
