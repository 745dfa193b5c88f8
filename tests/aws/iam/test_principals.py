"""Unknown principals in key policies, grants and trust policies, and ``--any-principal``."""

import json
from pathlib import Path
from typing import Any

import pytest

from aws.kms.calls import NOTHING, OWNERS, new_key, policy, refused
from aws.strict import recording
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.home.stored_counts import read_uses
from bridge.testing.aws import AwsEndpoint
from support.aws.account import IAM
from support.aws.customer import Customer
from support.aws.served import Served
from support.cli.command import run

STS = "arn:aws:sts::111122223333"
GONE = f"{IAM}:role/gone"
MALFORMED = "MalformedPolicyDocumentException"
INVALID = "Policy contains a statement with one or more invalid principals."
SWITCH = {"HSMBRIDGE_ANY_PRINCIPAL": "true"}


def policy_naming(principal: str) -> str:
    """Return a key policy that names a principal."""
    return json.dumps(policy(OWNERS, {"Effect": "Deny", "Principal": {"AWS": [principal]}, "Action": "kms:Sign"}))


def grant(kms: Any, key: str, **principals: str) -> None:
    kms.create_grant(**{"KeyId": key, "Operations": ["Encrypt"], "GranteePrincipal": f"{IAM}:root", **principals})


@pytest.fixture(scope="module")
def key(region: Customer, kms: Any) -> str:
    """A multi-Region key in an account with a role."""
    region.identities.put_role("team/app", "111122223333", NOTHING, None, 3600)
    return new_key(kms, MultiRegion=True)


@pytest.mark.parametrize(
    "principal",
    [
        *(f"{IAM}:user/somebody", f"{IAM}:role/team/app", f"{STS}:assumed-role/app/any", f"{STS}:federated-user/any"),
        *("777788889999", "arn:aws:iam::777788889999:root"),
    ],
)
def test_existing_principal_is_accepted(kms, key, principal):
    kms.put_key_policy(KeyId=key, Policy=policy_naming(principal))
    grant(kms, key, GranteePrincipal=principal, RetiringPrincipal=principal)
    assert kms.list_grants(KeyId=key, GranteePrincipal=principal)["Grants"]


@pytest.mark.parametrize(
    "principal",
    [
        *(f"{IAM}:user/app", f"{IAM}:role/somebody", f"{IAM}:role/app", f"{STS}:role/team/app"),
        *(f"{STS}:assumed-role/gone/any", "arn:aws:iam::777788889999:user/somebody"),
    ],
)
def test_unknown_principal_is_refused(kms, key, principal):
    remedy = f"There is no {principal}: add it first with `hsmbridge aws add-role` or `add-user`, or start the server"
    for call, params in (
        (kms.create_key, {"BypassPolicyLockoutSafetyCheck": True}),
        (kms.put_key_policy, {"KeyId": key}),
        (kms.replicate_key, {"KeyId": key, "ReplicaRegion": "us-west-2"}),
    ):
        with refused(MALFORMED, f"{INVALID} {remedy}"):
            call(Policy=policy_naming(principal), **params)
    for member in ("GranteePrincipal", "RetiringPrincipal"):
        with refused("InvalidArnException", f"ARN does not refer to a valid principal: {principal}. {remedy}"):
            grant(kms, key, **{member: principal})


def test_any_principal_is_recorded_and_its_keys_stay_usable_without_it(region, kms):
    with recording(region, Strictness.ON) as rows:
        region.api.findings.any_principal = True
        key = new_key(kms, Policy=policy_naming(GONE))
        grant(kms, key, GranteePrincipal=f"{IAM}:user/late")
        assert rows() == {("any-principal", f"111122223333:{name}"): 1 for name in ("role/gone", "user/late")}
    assert kms.encrypt(KeyId=key, Plaintext=b"x")
    assert region.client("kms", user="late", policy=NOTHING).encrypt(KeyId=key, Plaintext=b"x")


@pytest.mark.programs
def test_variable_reaches_the_endpoints_of_test_suites(monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_ANY_PRINCIPAL", "true")
    with AwsEndpoint(fail_on="never") as endpoint:
        for principal in (GONE, f"{IAM}:user/test"):
            new_key(endpoint.client("kms"), Policy=policy_naming(principal))
        endpoint.reset()
    assert "role/gone" in str(endpoint.uses)
    assert "user/test" not in str(endpoint.uses)


@pytest.mark.programs
def test_role_is_added_to_the_endpoint_of_a_test_suite(tmp_path):
    with AwsEndpoint(fail_on="never") as endpoint:
        kms = endpoint.client("kms")
        named = policy_naming(f"{IAM}:role/trusting")
        endpoint.reset()
        with refused(MALFORMED, INVALID):
            new_key(kms, Policy=named)
        assert run(Path(endpoint.home), {}, "aws", *add_role(tmp_path, f"{IAM}:user/test")).exit_code == 0
        new_key(kms, Policy=named)


def add_role(folder: Path, trusted: str, sid: str = "") -> list[str | Path]:
    """Return the arguments of ``hsmbridge aws`` for a role that trusts a principal."""
    statement = {"Sid": sid, "Effect": "Allow", "Principal": {"AWS": trusted}, "Action": "sts:AssumeRole"}
    (folder / "trust.json").write_text(json.dumps({"Statement": [statement]}, indent=300))
    (folder / "policy.json").write_text(json.dumps(NOTHING))
    return ["add-role", "trusting", "--policy", folder / "policy.json", "--trust", folder / "trust.json"]


def test_any_principal_applies_to_trust_policies_too(tmp_path):
    with Served(tmp_path / "home", "--any-principal") as server:
        assert new_key(server.client("kms"), Policy=policy_naming(GONE))
        server.run(*add_role(tmp_path, GONE))
        assert "users and roles that do not exist" in server.run("--status")
        assert server.start("--any-principal") == server.start() == server.variables
    assert f'Invalid principal in policy: "AWS":"{GONE}". There is no' in server.refused(*add_role(tmp_path, GONE))
    assert run(server.home, SWITCH, "aws", *add_role(tmp_path, GONE)).exit_code == 0
    server.run("--any-principal", *add_role(tmp_path, GONE))


def test_running_server_without_any_principal_is_not_reused(served):
    ran = run(served.home, SWITCH, "aws")
    assert ran.exit_code == 1
    assert "A server without --any-principal runs already" in ran.stderr


def test_oversized_policy_is_recorded_and_refused_in_strict_mode(tmp_path):
    home = tmp_path / "home"
    strict = {"HSMBRIDGE_AS_AWS": "true"}
    assert run(home, {}, "aws", "--as-aws=false", "add-user", "first").exit_code == 0
    assert run(home, strict, "aws", *add_role(tmp_path, "111122223333", "x" * 1900)).exit_code == 0
    too_big = add_role(tmp_path, "111122223333", "x" * 2000)
    assert run(home, {}, "aws", *too_big).exit_code == 0
    assert [use[:2] for use in read_uses(home / "aws")] == [("big-policy", "trust")]
    assert "(big-policy, documented)" in run(home, strict, "aws", *too_big).stderr
