"""The commands with which docs/testing/twin.md describes production. An emulated cluster stands in for the real one."""

import pytest

from bridge.testing.aws import AwsEndpoint
from support.docs.pages import block
from support.docs.reader import reader

pytestmark = pytest.mark.programs


def test_the_saved_outputs_give_a_twin_of_the_cluster_and_its_kms_keys():
    with AwsEndpoint() as production, reader() as operator:
        cluster = production.active_cluster(mode="fips", hsms=2)
        kms = production.client("kms")
        kms.create_alias(AliasName="alias/payments", TargetKeyId=kms.create_key()["KeyMetadata"]["KeyId"])

        summary = operator.types(
            *(f"export {name}='{value}'" for name, value in {**production.variables, **cluster.variables}.items()),
            f"export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN={cluster.user}:{cluster.password}",
            'cloudhsm-cli() { hsmbridge "$@"; }',
            "cloudhsm-cli key generate-symmetric aes --label data --key-length-bytes 32 >/dev/null",
            block("twin-outputs").text.replace("cluster-abcdefghijk", cluster.cluster),
            block("twin-kms-outputs").text,
            "hsmbridge init --home twin --twin production --no-keep-login 2>&1",
        )

    assert "Cluster: hsm2m.medium, FIPS, 2 HSMs." in summary
    assert f"{cluster.user} (1 key)" in summary
    assert "Aliases: 1." in summary
