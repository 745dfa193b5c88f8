"""Access to KMS keys: key policies, policies of users, grants."""

import json
import re
from base64 import b64encode
from typing import Any

import pytest

from aws.kms.calls import NOTHING, OTHERS, OWNERS, encrypt, new_arn, new_key, policy, refused, user
from bridge.aws.kms.key_records import place_of_arn
from bridge.aws.kms.model import GRANT
from support.aws.customer import Customer


def grant_to(name: str, key: str, *operations: str) -> dict[str, Any]:
    return {"KeyId": key, "GranteePrincipal": user(name)["AWS"], "Operations": list(operations)}


@pytest.fixture(scope="module", autouse=True)
def _users(region: Customer) -> None:
    """The users that key policies and grants name."""
    for name in ("alice", "bob", "friend", "guest", "owner"):
        region.identities.set_policy(name, "111122223333", NOTHING)
    region.identities.set_policy("guest", OTHERS, NOTHING)


@pytest.fixture
def guest(region: Customer) -> Any:
    """A client without permissions of its own."""
    return region.client("kms", user="guest", policy=NOTHING)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"Effect": "Maybe"}, "Allow or Deny"),
        ({"Principal": user("bob")}, "in the future"),
        ({"Principal": None}, "with no principal"),
        ({"Resource": None}, "Missing required field Resource"),
        *(({"Principal": p}, "invalid principals") for p in ({"AWS": "bob"}, {"AWS": []}, user("*"), {"Service": "*"})),
        ({"Condition": {"ForAllValues:StringLike": {"kms:EncryptionContext:a": "b"}}}, "OverlyPermissiveCondition"),
    ],
)
def test_malformed_policies_are_refused(kms, change, message):
    statement = {name: value for name, value in (policy(OWNERS)["Statement"][0] | change).items() if value is not None}
    with refused("MalformedPolicyDocumentException", message):
        kms.create_key(Policy=json.dumps({"Statement": statement}))


def test_a_statement_without_an_action_has_no_effect(kms, guest):
    key = new_arn(kms, OWNERS, {"Principal": user("guest")})
    with refused("AccessDeniedException"):
        encrypt(guest, key)


def test_a_stored_statement_without_a_resource_has_no_effect(region, kms, guest):
    key = region.service.load(new_arn(kms))
    half = {"Effect": "Allow", "Principal": user("guest"), "Action": "kms:Encrypt"}
    region.service.save(key | {"_policy": json.dumps({"Statement": [*policy(OWNERS)["Statement"], half]})})

    assert encrypt(kms, key["Arn"])
    with refused("AccessDeniedException"):
        encrypt(guest, key["Arn"])


def test_a_key_policy_that_names_its_key_is_enough_to_use_it(kms, guest):
    arn = new_arn(kms)
    named = {"Principal": user("guest"), "Action": "kms:Encrypt", "Resource": arn}
    kms.put_key_policy(KeyId=arn, Policy=json.dumps(policy(OWNERS, named)))
    assert encrypt(guest, arn)


def test_other_accounts_use_keys_but_do_not_manage_them_or_their_aliases(region, kms):
    arn = new_arn(kms, OWNERS, {"Principal": user("root", OTHERS), "Action": "kms:*"})
    other = region.client("kms", account=OTHERS)
    retiring = {"RetiringPrincipal": user("somebody", OTHERS)["AWS"]}
    given = {"KeyId": arn, "GranteePrincipal": user("guest", OTHERS)["AWS"], "Operations": ["Encrypt"]}
    grant = other.create_grant(**given, **retiring)["GrantId"]
    assert [each["GrantId"] for each in other.list_retirable_grants(**retiring)["Grants"]] == [grant]
    for manage in (other.schedule_key_deletion, other.get_key_policy, other.list_resource_tags):
        with refused("AccessDeniedException", "no resource-based policies"):
            manage(KeyId=arn)
    with refused("ValidationException", "in your account"):
        kms.list_retirable_grants(**retiring)
    with refused("NotFoundException"):
        other.create_alias(AliasName="alias/theirs", TargetKeyId=arn)
    kms.create_alias(AliasName="alias/secret-project", TargetKeyId=arn)
    assert other.list_aliases(KeyId=arn)["Aliases"] == []


def test_a_grant_allows_use_until_it_is_retired(kms, guest):
    key = new_key(kms)
    other = new_key(kms)
    given = grant_to("guest", key, "Encrypt", "CreateGrant") | {"RetiringPrincipal": user("guest")["AWS"]}
    given |= {"Name": "guests", "Constraints": {"EncryptionContextSubset": {"team": "blue"}}}
    grant = kms.create_grant(**given)
    assert kms.create_grant(**given)["GrantId"] == grant["GrantId"]
    context = {"team": "blue", "more": "x"}
    encrypt(guest, key, EncryptionContext=context, GrantTokens=[grant["GrantToken"]])
    for name, context in ((key, {"team": "red"}), (key, {}), (other, {"team": "blue"})):
        with refused("AccessDeniedException"):
            encrypt(guest, name, EncryptionContext=context)
    passed = {"KeyId": key, "GranteePrincipal": user("friend")["AWS"]}
    guest.create_grant(Operations=["Encrypt"], Constraints=given["Constraints"], **passed)
    for more in ({"Operations": ["Encrypt"]}, {"Operations": ["Decrypt"], "Constraints": given["Constraints"]}):
        with refused("AccessDeniedException"):
            guest.create_grant(**passed, **more)
    (shown,) = kms.list_retirable_grants(RetiringPrincipal=user("guest")["AWS"])["Grants"]
    assert shown["GrantId"] == grant["GrantId"]
    assert shown["Constraints"] == given["Constraints"]
    guest.retire_grant(GrantToken=grant["GrantToken"])
    with refused("AccessDeniedException"):
        encrypt(guest, key, EncryptionContext={"team": "blue"})
    (left,) = kms.list_grants(KeyId=key)["Grants"]
    kms.revoke_grant(KeyId=key, GrantId=left["GrantId"])
    assert kms.list_grants(KeyId=key)["Grants"] == []


def test_a_grant_with_a_source_arn_allows_no_user(kms, guest):
    key = new_key(kms)
    constraint = {"SourceArn": "arn:aws:rds:eu-central-1:111122223333:db:x"}
    kms.create_grant(**grant_to("guest", key, "Encrypt"), Constraints=constraint)
    with refused("AccessDeniedException"):
        encrypt(guest, key)


def test_an_empty_constraint_as_terraform_sends_it_is_left_out(kms):
    given = grant_to("guest", new_key(kms), "Decrypt")
    equal = {"EncryptionContextEquals": {"a": "b"}}
    kms.create_grant(**given, Constraints=equal | {"EncryptionContextSubset": {}})
    assert kms.list_grants(KeyId=given["KeyId"])["Grants"][0]["Constraints"] == equal


def test_a_grantee_cannot_retire_other_grants(kms, guest):
    key = new_arn(kms)
    own, other = (kms.create_grant(**grant_to(name, key, "Encrypt", "RetireGrant")) for name in ("guest", "friend"))
    with refused("AccessDeniedException"):
        guest.retire_grant(KeyId=key, GrantId=other["GrantId"])
    guest.retire_grant(KeyId=key, GrantId=own["GrantId"])
    (left,) = kms.list_grants(KeyId=key)["Grants"]
    assert left["GrantId"] == other["GrantId"]


def test_retiring_depends_on_iam_policies_and_not_on_the_key_policy(region, kms):
    key = new_arn(kms, OWNERS, {"Principal": user("guest"), "Action": "kms:*"})
    given = grant_to("friend", key, "Encrypt")
    grant = {"KeyId": key, "GrantId": kms.create_grant(**given, RetiringPrincipal=user("friend")["AWS"])["GrantId"]}
    with refused("AccessDeniedException", "no identity-based policy allows the kms:RetireGrant action"):
        region.client("kms", user="guest", policy=NOTHING).retire_grant(**grant)
    deny = policy({"Effect": "Deny", "Action": "kms:RetireGrant"})
    with refused("AccessDeniedException", "explicit deny"):
        region.client("kms", user="friend", policy=deny).retire_grant(**grant)
    region.client("kms", user="guest", policy=policy({"Action": "kms:RetireGrant"})).retire_grant(**grant)
    assert kms.list_grants(KeyId=key)["Grants"] == []


def test_a_grant_with_the_name_of_a_narrower_one_is_a_new_one(kms):
    given = {"KeyId": new_key(kms), "GranteePrincipal": user("guest")["AWS"], "Operations": ["Decrypt"], "Name": "a"}
    narrow = kms.create_grant(**given, Constraints={"EncryptionContextEquals": {"a": "b"}})
    assert kms.create_grant(**given)["GrantId"] != narrow["GrantId"]


def test_a_grant_is_revoked_with_its_own_key(kms):
    """Otherwise the permission to revoke the grants of one key would cover all keys."""
    key = new_key(kms)
    other = new_key(kms)
    grant = kms.create_grant(KeyId=key, GranteePrincipal=user("guest")["AWS"], Operations=["Decrypt"])["GrantId"]
    with refused("NotFoundException"):
        kms.revoke_grant(KeyId=other, GrantId=grant)
    assert kms.list_grants(KeyId=key)["Grants"]


def test_constraints_ignore_the_case_of_keys(kms, guest):
    key = new_key(kms)
    given = grant_to("guest", key, "Encrypt")
    kms.create_grant(**given, Constraints={"EncryptionContextEquals": {"Team": "x" * 384}})
    encrypt(guest, key, EncryptionContext={"team": "x" * 384})
    for context in ({"team": "X" * 384}, {"team": "x" * 384, "more": "x"}, {"team": "x" * 384, "TEAM": "x" * 384}):
        with refused("AccessDeniedException"):
            encrypt(guest, key, EncryptionContext=context)


def test_the_grants_of_a_key_are_limited(kms, monkeypatch):
    given = {"KeyId": new_key(kms), "GranteePrincipal": user("guest")["AWS"], "Operations": ["Encrypt"], "Name": "a"}
    monkeypatch.setattr("bridge.aws.kms.grants.MAX_GRANTS_PER_KEY", 1)
    grant = kms.create_grant(**given)["GrantId"]
    assert kms.create_grant(**given)["GrantId"] == grant
    with refused("LimitExceededException"):
        kms.create_grant(**given | {"Name": "b"})


@pytest.mark.parametrize("account", ["111122223333", OTHERS])
def test_a_grant_to_an_account_delegates_to_its_policies(region, kms, account):
    arn = new_arn(kms, {"Principal": user("owner"), "Action": "kms:*"}, BypassPolicyLockoutSafetyCheck=True)
    grant = {"KeyId": arn, "GranteePrincipal": user("root", account)["AWS"], "Operations": ["Encrypt"]}
    region.client("kms", user="owner", policy=NOTHING).create_grant(**grant)
    allowed = region.client("kms", account=account, user="allowed", policy=policy({"Action": "kms:*"}))
    assert encrypt(allowed, arn)
    with refused("AccessDeniedException"):
        allowed.generate_data_key(KeyId=arn, KeySpec="AES_256")
    with refused("AccessDeniedException"):
        region.client("kms", account=account, user="other", policy=NOTHING).encrypt(KeyId=arn, Plaintext=b"x")


def test_a_dry_run_makes_all_checks(region, kms):
    key = new_key(kms)
    other = new_key(kms)
    with pytest.raises(kms.exceptions.DryRunOperationException) as dry_run:
        kms.decrypt(KeyId=key, DryRun=True, DryRunModifiers=["IGNORE_CIPHERTEXT"])
    assert dry_run.value.response["ResponseMetadata"]["HTTPStatusCode"] == 400
    blob = encrypt(kms, key)
    kms.disable_key(KeyId=key)
    with refused("DisabledException"):
        kms.re_encrypt(CiphertextBlob=blob, DestinationKeyId=other, DryRun=True)
    with refused("AccessDeniedException"):
        region.client("kms", user="d", policy=NOTHING).encrypt(KeyId=key, Plaintext=b"x", DryRun=True)


def test_creating_an_aws_managed_key_requires_describe_key(region, kms):
    name = "alias/aws/ssm"
    with refused("AccessDeniedException", "kms:DescribeKey"):
        region.client("kms", user="guest", policy=NOTHING).describe_key(KeyId=name)
    assert not [each for each in kms.list_aliases()["Aliases"] if each["AliasName"] == name and "TargetKeyId" in each]
    condition = {"StringEquals": {"kms:RequestAlias": name, "kms:KeySpec": "SYMMETRIC_DEFAULT"}}
    allowed = policy({"Action": "kms:DescribeKey", "Condition": condition})
    assert region.client("kms", user="guest", policy=allowed).describe_key(KeyId=name)


def test_a_key_whose_policy_names_no_resource_stays_usable(region, kms):
    """Before version 0.2.0, such a statement had an effect."""
    owner = {"Effect": "Allow", "Principal": user("root"), "Action": "kms:*"}
    key = new_key(kms)
    place, _, record = next(found for found in region.records.scan("kms-key") if found[1] == key)
    del record["_policy_form"]
    region.records.put("kms-key", place, key, record | {"_policy": json.dumps({"Statement": [owner]})})
    assert encrypt(kms, key)
    kms.put_key_policy(KeyId=key, Policy=json.dumps(policy(OWNERS, owner | {"Principal": user("alice")})))
    assert "_policy_form" in region.records.get("kms-key", place, key)


@pytest.mark.parametrize(("holder", "shared"), [("user", []), ("kms-key", []), ("kms-key", [OTHERS]), ("role", [])])
def test_an_old_deny_whose_wildcard_spans_colons_still_denies(customer, holder, shared):
    """Before policy format 3, ARNs were compared as plain strings."""
    deny = {"Effect": "Deny", "Action": "*", "Condition": {"ArnLike": {"aws:PrincipalArn": "arn:aws:iam:*user/bob"}}}
    own = policy({"Action": "*"}, *[deny] * (holder == "user"))
    bob = {name: customer.client(name, user="bob", policy=own) for name in ("kms", "sts")}
    statements = [{"Effect": "Allow", "Principal": user("root"), "Action": "*"}, deny | {"Principal": "*"}]
    customer.identities.put_role("app", "111122223333", NOTHING, {"Statement": statements}, 3600)
    key = new_key(customer.client("kms"), Policy=json.dumps(policy(*statements)))

    def call() -> None:
        if holder == "role":
            bob["sts"].assume_role(RoleArn="arn:aws:iam::111122223333:role/app", RoleSessionName="one")
        else:
            bob["kms"].describe_key(KeyId=key)

    call()
    records, member = (customer.records, "_policy_form") if holder == "kms-key" else (customer.users, "form")
    for place, name, record in list(records.scan(holder)):
        records.put(holder, place, name, {**record, member: 2, "_shared_with": shared})
    with refused("AccessDenied" if holder == "role" else "AccessDeniedException"):
        call()


def test_the_deny_of_an_old_session_still_denies(customer):
    deny = {"Effect": "Deny", "Action": "*", "Condition": {"ArnLike": {"aws:PrincipalArn": "arn:aws:iam:*role/app"}}}
    customer.identities.put_role("app", "111122223333", policy({"Action": "*"}), None, 3600)
    given = {"RoleSessionName": "one", "Policy": json.dumps(policy({"Action": "*"}, deny))}
    session = customer.client("sts").assume_role(RoleArn="arn:aws:iam::111122223333:role/app", **given)
    kms = customer.client_with(session["Credentials"], "kms")
    assert kms.list_keys()["Keys"] == []
    ((place, name, record),) = customer.users.scan("session-key")
    customer.users.put("session-key", place, name, {each: record[each] for each in record.keys() - {"form"}})
    with refused("AccessDeniedException", "explicit deny in a session policy"):
        kms.list_keys()


def test_a_grant_for_a_service_needs_a_source_and_a_retiring_principal(kms):
    key = new_key(kms)
    service = "rds.us-east-1.amazonaws.com"
    root = user("root")["AWS"]
    grant = {"GranteeServicePrincipal": service, "Operations": ["Decrypt"]}
    source = {"Constraints": {"SourceArn": "arn:aws:rds:us-east-1:111122223333:db:orders"}}
    retiring = {"RetiringServicePrincipal": service}
    whole = {**grant, **source, **retiring}
    both = whole | {"GranteePrincipal": root}, whole | {"RetiringPrincipal": root}
    for wrong in (grant | source, grant | retiring, *both):
        with refused("ValidationException", "service principal"):
            kms.create_grant(KeyId=key, **wrong)
    made = kms.create_grant(KeyId=key, **whole)
    (listed,) = kms.list_grants(KeyId=key)["Grants"]
    assert listed.items() >= whole.items()
    assert kms.list_grants(KeyId=key, GranteePrincipal=root)["Grants"] == []
    with refused("ValidationException", "service principal"):
        kms.list_retirable_grants(RetiringPrincipal=root, **retiring)
    kms.retire_grant(GrantToken=made["GrantToken"])


def test_a_grant_is_retired_by_its_keys_arn_and_not_by_the_id(kms):
    arn = new_arn(kms)
    grant = kms.create_grant(**grant_to("friend", arn, "Encrypt"))["GrantId"]
    identifier = arn.rpartition("/")[2]

    with refused("NotFoundException", f"Invalid arn {identifier}"):
        kms.retire_grant(KeyId=identifier, GrantId=grant)
    kms.retire_grant(KeyId=arn, GrantId=grant)

    with refused("AccessDeniedException", "kms:RetireGrant on this resource because the resource does not exist"):
        kms.retire_grant(KeyId=arn, GrantId=grant)
    with refused("NotFoundException", f"Grant ID {grant} not found"):
        kms.revoke_grant(KeyId=arn, GrantId=grant)


def test_a_named_grant_has_one_id_in_any_order_and_after_it_was_revoked(kms):
    arn = new_arn(kms)

    def create(*operations: str, **name: str) -> str:
        return kms.create_grant(**grant_to("friend", arn, *operations), **name)["GrantId"]

    first = create("Encrypt", "Decrypt", Name="orders")
    assert create("Decrypt", "Encrypt", Name="orders") == first
    others = {create("Encrypt", Name="orders"), create("Encrypt", "Decrypt", Name="other")}
    assert len({first, *others, create("Encrypt"), create("Encrypt")}) == 5

    kms.revoke_grant(KeyId=arn, GrantId=first)
    assert create("Encrypt", "Decrypt", Name="orders") == first


def test_a_stored_named_grant_keeps_its_random_id_and_its_padded_token(region, kms):
    arn = new_arn(kms)
    given = grant_to("friend", arn, "Encrypt") | {"Name": "old"}
    stored = {**given, "IssuingAccount": user("root")["AWS"], "GrantId": "5" * 64, "CreationDate": 0}
    region.records.put(GRANT, place_of_arn(arn), stored["GrantId"], stored)
    token = b64encode(f"{arn} {stored['GrantId']}".encode()).decode()
    assert token.endswith("=")

    assert kms.create_grant(**given)["GrantId"] == stored["GrantId"]
    kms.retire_grant(GrantToken=token)
    assert kms.list_grants(KeyId=arn)["Grants"] == []


def test_a_token_that_kms_has_not_issued_changes_nothing(kms, guest):
    arn = new_arn(kms)
    token = kms.create_grant(**grant_to("friend", arn, "Encrypt"))["GrantToken"]
    assert re.fullmatch(r"[\w-]+", token)

    for wrong in ("no token!", token[:-9]):
        assert encrypt(kms, arn, GrantTokens=[wrong])
        with refused("AccessDeniedException", "no identity-based policy allows the kms:Encrypt action"):
            encrypt(guest, arn, GrantTokens=[wrong])


def test_an_accounts_arn_counts_as_its_number_in_the_size_of_a_policy(kms):
    def padded(size: int) -> str:
        text = json.dumps(policy(OWNERS | {"Sid": ""}), separators=(",", ":"))
        counted = len(text) - len("arn:aws:iam:::root")
        return text.replace('"Sid":""', f'"Sid":"{"x" * (size - counted)}"')

    assert new_key(kms, Policy=padded(32768))
    with refused("LimitExceededException", "The supplied policy was 32769 characters long."):
        new_key(kms, Policy=padded(32769))
