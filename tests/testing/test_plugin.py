"""The plugin's fixtures, in a separate pytest process, as a user runs them."""

import json

import pytest

from bridge.testing.aws import AwsEndpoint
from support.machine import TWIN
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

TESTS = """
import os

import jpype
import pytest

from bridge.engine import Attribute, MechanismType, Role
from bridge.jvm import start


@pytest.mark.parametrize("turn", range(3))
def test_provider(cloudhsm, cloudhsm_provider, turn):
    keys = jpype.JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(None, None)
    assert keys.size() == 0
    # The tested program makes a provider of its own, as it does in production.
    program = jpype.JClass("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")()
    generator = jpype.JClass("javax.crypto.KeyGenerator").getInstance("AES", program)
    attributes = jpype.JClass("com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder")()
    attribute = jpype.JClass("com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute")
    attributes.put(attribute.LABEL, "only").put(attribute.SIZE, jpype.JInt(256)).put(attribute.TOKEN, True)
    generator.init(attributes.build())
    generator.generateKey()
    (key,) = cloudhsm.session.find({})
    assert cloudhsm.session.attributes(key)[Attribute.LABEL] == "only"
    assert start() == cloudhsm_provider
    assert turn != 1, "on purpose"


@pytest.mark.cloudhsm(as_aws=False)
@pytest.mark.parametrize("turn", range(2))
def test_session(cloudhsm, turn):
    assert cloudhsm.session.find({}) == []
    template = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True}
    cloudhsm.session.generate_key(MechanismType.AES_KEY_GEN, template)
    assert os.environ["HSMBRIDGE_HOME"] == str(cloudhsm.home)
    assert "HSMBRIDGE_CONFIG" not in os.environ


def test_admin(cloudhsm):
    cloudhsm.session.logout()
    cloudhsm.session.login(Role.ADMIN, "admin", cloudhsm.admin_password.encode())


def test_no_trace():
    assert os.environ["HSM_USER"] == "carol"
"""

AWS = """
import os
import subprocess

import boto3
import pytest

kms = None


@pytest.mark.parametrize("turn", range(2))
def test_each_test_begins_with_nothing(aws_endpoint, turn):
    global kms
    kms = kms or boto3.client("kms")  # as programs make them once
    assert kms.list_keys()["Keys"] == []
    kms.create_key()
    assert aws_endpoint.client("sts").get_caller_identity()["Account"] == "111122223333"
    assert aws_endpoint.session.client("kms").list_keys()["Keys"] != []


@pytest.mark.cloudhsm(as_aws=False, mode="fips")
def test_lenient(aws_endpoint):
    aws_endpoint.reset()
    assert not (aws_endpoint.active_cluster(hsms=2).home / "as-aws").exists()
    aws_endpoint.active_cluster(hsm_type="hsm1.medium")
    known = boto3.client("cloudhsmv2").describe_clusters()["Clusters"]
    shapes = {(each["HsmType"], each["Mode"], len(each["Hsms"])) for each in known}
    assert shapes == {("hsm2m.medium", "FIPS", 2), ("hsm1.medium", "FIPS", 1)}
    with pytest.raises(RuntimeError, match="'fibs': choose"):
        aws_endpoint.active_cluster(mode="fibs")


def test_a_cluster_is_there_in_one_call(aws_endpoint):
    cluster = aws_endpoint.active_cluster()
    assert (cluster.home / "as-aws").exists()  # although the test before was lenient
    (known,) = boto3.client("cloudhsmv2").describe_clusters()["Clusters"]
    assert (known["ClusterId"], known["State"]) == (cluster.cluster, "ACTIVE")
    assert cluster.ca.read_text().startswith("-----BEGIN CERTIFICATE-----")
    made = ["hsmbridge", "key", "generate-symmetric", "aes", "--label", "new", "--key-length-bytes", "32"]
    subprocess.run(made, env=os.environ | cluster.variables, check=True)

    # One HSM gives the report a need, which has this test as its place.
    cluster = aws_endpoint.active_cluster(as_aws=False)
    subprocess.run(made, env=os.environ | cluster.variables, check=True)


def test_only_the_endpoint_bypasses_the_proxy(aws_endpoint, monkeypatch):
    assert os.environ["no_proxy"] == os.environ["NO_PROXY"] == "intranet,127.0.0.1"
    monkeypatch.setenv("no_proxy", "*")
    assert aws_endpoint.variables["no_proxy"] == "*"
    monkeypatch.setenv("no_proxy", "intranet")
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


def test_no_trace():
    assert "AWS_ENDPOINT_URL_KMS" not in os.environ
    assert os.environ["NO_PROXY"] == "intranet"
"""

SHAPES = """
import pytest

from bridge.engine import HsmError, MechanismType

pytestmark = pytest.mark.cloudhsm(as_aws=True, expect={"fips-triple-des": "A negative test"})


def test_of_the_run(cloudhsm):
    assert (len(cloudhsm.session.hsms()), cloudhsm.session.strictness) == (3, "true")
    with pytest.raises(HsmError, match="FIPS mode"):
        cloudhsm.session.generate_key(MechanismType.DES3_KEY_GEN, {})


@pytest.mark.cloudhsm(mode="NON_FIPS", hsms=1, as_aws=False)
def test_of_its_own(cloudhsm):
    assert (len(cloudhsm.session.hsms()), cloudhsm.session.strictness) == (1, "false")
    cloudhsm.session.generate_key(MechanismType.DES3_KEY_GEN, {})


@pytest.mark.cloudhsm(twin="Schlüssel der Bank.json")
def test_twin(cloudhsm):
    assert (cloudhsm.user, len(cloudhsm.session.find({}))) == ("app", 1)


def test_without_a_fixture():
    pass


@pytest.mark.cloudhsm(mode="fibs")
def test_wrong_value(cloudhsm):
    pass


@pytest.mark.cloudhsm("fips")
def test_no_name(cloudhsm):
    pass
"""

UNUSED = """
import sys

def test_loads_nothing():
    assert [name for name in ("bridge.engine", "bridge.jvm", "cryptography", "jpype") if name in sys.modules] == []
"""


def test_each_test_has_an_hsm_of_its_own_also_in_several_processes(machine, tmp_path):
    report = tmp_path / "report.json"
    output = run(machine, tmp_path, TESTS, "-n", "2", f"--cloudhsm-report={report}")
    assert "AssertionError: on purpose" in output
    assert " 1 failed, 6 passed in " in output, output
    assert output.count("= hsmbridge =") == 1
    (need,) = (each for each in json.loads(report.read_text())["needs"] if each["row"] == "key-on-one-hsm")
    assert {"test_it.py::test_session[0]", "test_it.py::test_session[1]"} <= set(need["places"])


def test_each_test_has_an_empty_aws_also_behind_a_proxy(machine, tmp_path):
    for name in ("http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"):
        machine.environment[name] = "http://127.0.0.1:9"
    machine.environment["NO_PROXY"] = "intranet"
    machine.environment["HSMBRIDGE_REPORT_VERBOSE"] = "true"
    output = run(machine, tmp_path, AWS)
    assert " 6 passed in " in output, output
    assert "    at test_it.py::test_a_cluster_is_there_in_one_call\n" in output
    assert "test-login" not in output


def test_an_aws_whose_process_was_killed_says_so():
    endpoint = AwsEndpoint()
    endpoint._process.kill()
    endpoint._process.wait()

    with pytest.raises(RuntimeError, match="Its process was killed"):
        endpoint.reset()
    with pytest.raises(RuntimeError, match="Its process was killed"):
        endpoint.close()  # its findings are lost


def test_the_plugin_loads_nothing_unless_it_is_used(machine, tmp_path):
    machine.environment["HSMBRIDGE_REPORT"] = str(tmp_path / "report.json")
    output = run(machine, tmp_path, UNUSED, "--cloudhsm-mode=fips", "-Werror")
    assert " 1 passed in " in output
    assert "= hsmbridge =" not in output
    assert not (tmp_path / "report.json").exists()


@pytest.mark.smoke
def test_markers_override_options_which_override_the_ini_file(machine, tmp_path):
    (tmp_path / "pytest.ini").write_text("[pytest]\ncloudhsm_mode = fips\ncloudhsm_hsms = 4\ncloudhsm_rate = 9")
    (tmp_path / "Schlüssel der Bank.json").write_text(TWIN)
    output = run(machine, tmp_path, SHAPES, "--strict-markers", "--cloudhsm-hsms", "3", "--tb=short")
    assert " 4 passed, 2 errors in " in output, output
    assert "'fibs': choose" in output
    assert output.count("hsmbridge twin: Crypto users: app (1 key).") == 1
    assert "The marker cloudhsm takes named arguments" in output
    assert "  fips-triple-des: " in output
    assert ", at test_it.py::test_of_its_own\n" in output
