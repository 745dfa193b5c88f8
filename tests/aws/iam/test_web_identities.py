"""Roles for callers who have an identity provider's token and no access key."""

import json
from typing import Any

import boto3
import pytest
from botocore import UNSIGNED
from botocore.config import Config

from aws.kms.calls import NOTHING, policy, refused
from bridge.aws.core.errors import AwsError
from support.aws.customer import Customer
from support.aws.web_identities import CURVE, HOST, ISSUER, POD, RSA, key_set, token
from support.engine.samples import software_rsa

ACCOUNT = "111122223333"
ROLE = f"arn:aws:iam::{ACCOUNT}:role/pod"
AWS = "https://aws.amazon.com/"
PROVIDER = f"arn:aws:iam::{ACCOUNT}:oidc-provider/{HOST}"
STRANGER = software_rsa(3072)


def trust(*statements: dict[str, Any]) -> dict[str, Any]:
    """Return a trust policy whose statements default to trusting the provider."""
    default = {"Effect": "Allow", "Principal": {"Federated": PROVIDER}, "Action": "sts:AssumeRoleWithWebIdentity"}
    return {"Statement": [default | each for each in statements]}


@pytest.fixture(scope="module")
def sts(region: Customer) -> Any:
    """A client without an access key, in an account with a provider and a role for one pod."""
    region.identities.put_provider(ISSUER, ACCOUNT, key_set(), ["sts.amazonaws.com"])
    condition = {"StringEquals": {f"{HOST}:sub": POD}, "Null": {"aws:FederatedProvider": "false"}}
    allowed = policy({"Action": "kms:ListKeys", "Condition": condition})
    pod = {"StringEquals": {f"{HOST}:sub": POD, f"{HOST}:aud": "sts.amazonaws.com"}}
    region.identities.put_role("pod", ACCOUNT, allowed, trust({"Condition": pod}), 3600)
    region.identities.put_role("other", ACCOUNT, allowed, None, 3600)
    client = boto3.client(
        "sts", region_name="us-east-1", endpoint_url="http://aws.invalid", config=Config(signature_version=UNSIGNED)
    )
    client.meta.events.register("before-send", region._answer)
    return client


def assume(sts: Any, jwt: str, role: str = ROLE) -> Any:
    return sts.assume_role_with_web_identity(RoleArn=role, RoleSessionName="app", WebIdentityToken=jwt)


@pytest.mark.parametrize(
    ("key", "header"), [(RSA, None), (RSA, {"alg": "RS256"}), (CURVE, {"alg": "ES256", "kid": "b"})]
)
def test_pod_gets_its_role(region, sts, key, header):
    answer = assume(sts, token(key, header))
    assert answer["AssumedRoleUser"]["Arn"] == f"arn:aws:sts::{ACCOUNT}:assumed-role/pod/app"
    values = answer["SubjectFromWebIdentityToken"], answer["Provider"], answer["Audience"]
    assert values == (POD, PROVIDER, "sts.amazonaws.com")
    region.client_with(answer["Credentials"], "kms").list_keys()


@pytest.mark.parametrize(
    ("jwt", "code", "message"),
    [
        ("x.y.z", "InvalidIdentityToken", "not a valid JWT"),
        (token(sub=None), "InvalidIdentityToken", "not a valid JWT"),
        (token(iss="https://other.example.com"), "InvalidIdentityToken", "No OpenIDConnect provider"),
        (token(STRANGER), "InvalidIdentityToken", "No key"),
        (token(RSA, {"alg": "RS256", "kid": "b"}), "InvalidIdentityToken", "No key"),
        (token(RSA, {"alg": "none"}), "InvalidIdentityToken", "No key"),
        (token(RSA, {"alg": "HS256"}), "InvalidIdentityToken", "No key"),
        (token().rpartition(".")[0] + ".", "InvalidIdentityToken", "No key"),
        (token(aud="other"), "InvalidIdentityToken", "audience"),
        (token(aud=None), "InvalidIdentityToken", "audience"),
        (token(exp=1_700_000_000), "ExpiredTokenException", "expired"),
        (token(sub="system:serviceaccount:default:web"), "AccessDenied", "Not authorized to perform"),
        (token(**{f"{AWS}tags": {"principal_tags": {"team": ["blue"]}}}), "AccessDenied", "sts:TagSession"),
        (token(**{f"{AWS}source_identity": "alice"}), "AccessDenied", "sts:SetSourceIdentity"),
        (token(**{f"{AWS}tags": {"principal_tags": {"team": ["a", "b"]}}}), "InvalidIdentityToken", "one string"),
        (token(**{f"{AWS}tags": {"principal_tags": {"team": "a"}}}), "InvalidIdentityToken", "one string"),
        (token(**{f"{AWS}tags": ["team"]}), "InvalidIdentityToken", "one string"),
        (token(**{f"{AWS}tags/principal_tags/team": "a" * 257}), "ValidationError", "equal to 256"),
        (token(**{f"{AWS}tags/transitive_tag_keys": ["team"]}), "InvalidParameterValue", "must be included"),
        (token(**{f"{AWS}roles": ROLE}), "InvalidIdentityToken", "does not support"),
    ],
)
def test_invalid_token_is_refused(sts, jwt, code, message):
    with refused(code, message):
        assume(sts, jwt)


def test_unknown_issuers_are_not_cached(region, sts):
    known = set(region.users._cache)
    with refused("InvalidIdentityToken"):
        assume(sts, token(iss="https://" + "a" * 9000))
    assert set(region.users._cache) == known


def test_token_assumes_only_roles_that_trust_its_provider(region, sts):
    with refused("AccessDenied"):
        assume(sts, token(), ROLE.replace("pod", "other"))
    for operation in ("get_caller_identity", "get_session_token"):
        with refused("MissingAuthenticationToken"):
            getattr(sts, operation)()
    with refused("InvalidAction", "hsmbridge has no AssumeRoleWithSAML"):
        sts.assume_role_with_saml(RoleArn=ROLE, PrincipalArn=ROLE, SAMLAssertion="abcd")


@pytest.mark.parametrize("principal", ["*", {"AWS": "*"}, {"Federated": "*"}], ids=str)
def test_role_that_denies_everybody_is_not_assumed(region, sts, principal):
    region.identities.put_role("closed", ACCOUNT, NOTHING, trust({}, {"Effect": "Deny", "Principal": principal}), 3600)
    with refused("AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity"):
        assume(sts, token(), ROLE.replace("pod", "closed"))


@pytest.mark.parametrize("issuer", ["oidc.example.com", "https://aws", "https://oidc.example.com:443", "https://a b.c"])
def test_issuer_must_be_a_url_without_a_port(region, issuer):
    with pytest.raises(AwsError, match="is not an issuer"):
        region.identities.put_provider(issuer, ACCOUNT, key_set(), [])


def test_providers_are_added_and_removed(served, tmp_path):
    file = tmp_path / "jwks.json"
    for content, why in {"{": "not valid JSON", '{"keys": []}': "not a JSON Web", "[]": "not a JSON Web"}.items():
        file.write_text(content)
        assert why in served.refused("add-identity-provider", ISSUER, "--keys", file)
    file.write_text(json.dumps(key_set()))
    served.run("add-identity-provider", ISSUER, "--keys", file)
    served.run("remove-identity-provider", ISSUER)
    assert "no identity provider" in served.refused("remove-identity-provider", ISSUER)


@pytest.mark.parametrize(
    "tags",
    [
        {f"{AWS}tags": {"principal_tags": {"Team": ["blue"]}, "transitive_tag_keys": ["team"]}},
        {f"{AWS}tags/principal_tags/Team": "blue", f"{AWS}tags/transitive_tag_keys": ["Team"]},
    ],
)
def test_token_carries_tags_and_a_source_identity(region, sts, tags):
    trusted = trust({"Action": "sts:*", "Condition": {"StringEquals": {"aws:RequestTag/team": "blue"}}})
    has = {"StringEquals": {"aws:PrincipalTag/team": "blue", "aws:SourceIdentity": "alice"}}
    allowed = policy({"Action": "*", "Condition": has})
    region.identities.put_role("tagged", ACCOUNT, allowed, trusted, 3600)
    region.identities.put_role("next", ACCOUNT, allowed, None, 3600)
    answer = assume(sts, token(**tags, **{f"{AWS}source_identity": "alice"}), ROLE.replace("pod", "tagged"))
    assert answer["SourceIdentity"] == "alice"
    chained = region.client_with(answer["Credentials"], "sts")
    answer = chained.assume_role(RoleArn=ROLE.replace("pod", "next"), RoleSessionName="app")
    region.client_with(answer["Credentials"], "kms").list_keys()
