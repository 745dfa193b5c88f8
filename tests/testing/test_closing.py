"""A temporary HSM or AWS of Python is strict, and raises its findings when it is closed."""

import socket

import pytest
from botocore.exceptions import ClientError

from bridge.engine import HsmError
from bridge.store.disk.layout import home_strictness
from bridge.testing.aws import AwsEndpoint
from bridge.testing.hsm import TemporaryHsm
from support.cli.command import run


def test_closing_cleans_up_and_then_raises_once():
    hsm = TemporaryHsm()
    hsm.session.record_finding("hkdf")

    with pytest.raises(AssertionError, match=r"(?s)may fail in production.*accept={'hkdf': 'REASON'}"):
        hsm.close()

    assert not hsm.home.exists()
    hsm.close()


def test_a_refusal_that_ends_the_block_keeps_its_type():
    with pytest.raises(HsmError) as raised, TemporaryHsm() as hsm:
        hsm.session.record_finding("ecdsa-p1363")

    assert "expect={'ecdsa-p1363': 'REASON'}" in raised.value.__notes__[0]


def test_an_accepted_finding_is_not_refused():
    with TemporaryHsm(accept={"ecdsa-p1363": "Only in tests"}) as hsm:
        hsm.session.record_finding("ecdsa-p1363")

        assert [each["row"] for each in hsm.report()["refused"]] == ["ecdsa-p1363"]


def test_the_lines_of_the_file_apply(tmp_path):
    file = tmp_path / "hsmbridge.properties"
    file.write_text("fail-on = fails\nexpect.ecdsa-p1363 = A probe")

    with TemporaryHsm(properties=file) as hsm:
        hsm.session.record_finding("hkdf")
        with pytest.raises(HsmError):
            hsm.session.record_finding("ecdsa-p1363")

    with pytest.raises(AssertionError, match="hkdf"), TemporaryHsm(properties=file, fail_on="may-fail") as hsm:
        hsm.session.record_finding("hkdf")


def test_the_variable_leaves_the_strict_mode(monkeypatch):
    TemporaryHsm().close()  # its template must not serve the next one
    monkeypatch.setenv("HSMBRIDGE_AS_AWS", "false")

    with TemporaryHsm() as hsm:
        assert hsm.session.strictness == "false"


@pytest.mark.programs
def test_a_script_that_never_waits_fails_the_check_and_the_close():
    with AwsEndpoint() as aws:
        subnet = aws.client("ec2").describe_subnets()["Subnets"][0]
        api = aws.client("cloudhsmv2")
        made = api.create_cluster(HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=[subnet["SubnetId"]])
        api.create_hsm(ClusterId=made["Cluster"]["ClusterId"], AvailabilityZone=subnet["AvailabilityZone"])

        assert run(aws.home, {}, "report", "--check").exit_code == 3
        assert run(aws.home, {}, "report", "--fail-on", "fails").exit_code == 0
        aws.reset()
        with pytest.raises(AssertionError, match="cluster-at-once"):
            aws.close()


@pytest.mark.programs
def test_both_hsms_of_an_active_cluster_listen_at_once():
    with AwsEndpoint() as aws:
        api = aws.client("cloudhsmv2")
        aws.active_cluster()
        (cluster,) = api.describe_clusters()["Clusters"]

        assert len(cluster["Hsms"]) == 2
        for hsm in cluster["Hsms"]:
            socket.create_connection((hsm["EniIp"], 2223)).close()


@pytest.mark.programs
def test_an_aws_is_strict_and_one_of_its_clusters_can_leave_that():
    with AwsEndpoint(expect={"rsa-aes-for-secrets": "A negative test"}) as aws:
        kms = aws.client("kms")
        key = kms.create_key(Origin="EXTERNAL")["KeyMetadata"]["KeyId"]
        with pytest.raises(ClientError, match="rsa-aes-for-secrets"):
            kms.get_parameters_for_import(
                KeyId=key, WrappingAlgorithm="RSA_AES_KEY_WRAP_SHA_256", WrappingKeySpec="RSA_2048"
            )

        assert home_strictness(aws.active_cluster().home) == "true"
        assert home_strictness(aws.active_cluster(as_aws=False).home) == "false"
        sizes = [len(each["Hsms"]) for each in aws.client("cloudhsmv2").describe_clusters()["Clusters"]]
        assert sorted(sizes) == [1, 2]
