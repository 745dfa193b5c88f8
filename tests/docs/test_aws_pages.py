"""The blocks of the pages on AWS's API that need more than a terminal."""

import json
import shlex

import pytest

from bridge.contract.release import PROTOCOL, RELEASE
from support.aws.web_identities import key_set, token
from support.aws.xks_proxy import Running
from support.cli.command import run
from support.docs.pages import block
from support.docs.reader import reader
from support.docs.steps import Step

pytestmark = pytest.mark.programs


def test_control_answers_as_its_help_says():
    """The container's server runs here without the container."""
    cluster = "cluster-abcdefghijk"

    with reader() as tester:
        answers = tester.types(
            f"hsmbridge aws --ready --cluster-id {cluster} >/dev/null",
            f"hsmbridge aws control <<END\n{cluster} --fail sign\n{cluster} reset\nEND",
        )

    greeting = {"cluster": cluster, "protocol": PROTOCOL, "release": RELEASE}
    assert [json.loads(line) for line in answers.splitlines()] == [greeting, {}, {}]


def test_a_pod_assumes_the_role_of_the_page():
    """There is no Kubernetes: the test makes the provider's keys and the pod's token."""
    pod_token = token(iss="https://kubernetes.default.svc.cluster.local")

    with reader() as operator:
        said = operator.types(
            f"kubectl() {{ echo {shlex.quote(json.dumps(key_set()))}; }}",
            'eval "$(hsmbridge aws)"',
            Step(block("iam-auditor")),
            Step(block("iam-pod-trust")),
            Step(block("iam-pod-role")),
            "aws sts assume-role-with-web-identity --role-arn arn:aws:iam::111122223333:role/pod"
            f" --role-session-name app --web-identity-token {pod_token}",
        )

    assert "arn:aws:sts::111122223333:assumed-role/pod/app" in said


def test_the_proxy_for_the_real_kms_answers_a_client_with_its_name(home):
    """On loopback, with the home's CA in the place of the public ones, and the test in the place of AWS."""
    kms = "cks.kms.us-east-1.amazonaws.com"
    for words in (["create"], ["client", kms]):
        assert run(home, {}, "certs", *words).exit_code == 0

    certs = home / "certs"
    files = {
        "fullchain.pem": certs / "server.crt",
        "privkey.pem": certs / "server.key",
        "AmazonRootCAs.pem": certs / "ca.crt",
    }
    options = shlex.split(block("xks-public").text.removeprefix("hsmbridge xks ").replace("\\\n", ""))
    options[options.index("--listen") + 1] = "127.0.0.1:0"
    health = {"requestMetadata": {"kmsOperation": "KmsHealthCheck", "kmsRequestId": "1124f4d6"}}

    proxy = Running(home, *(files.get(word, word) for word in options))
    try:
        # The proxy names a CA only for its own certificate.
        proxy.variables["XKS_PROXY_CA"] = str(certs / "ca.crt")
        assert proxy.ask("health", health, certificate=certs / "clients" / kms).status_code == 200
    finally:
        proxy.run("--stop")
