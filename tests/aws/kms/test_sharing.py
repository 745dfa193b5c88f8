"""KMS keys that are shared with other accounts, as by AWS RAM."""

import json
from typing import Any

from aws.kms.calls import NOTHING, OTHERS, OWNERS, encrypt, metadata, new_arn, policy, refused, user
from support.aws.customer import Customer
from support.cli.command import run

SHARED = ["OTHER_ACCOUNTS_VIA_RAM"]
BOTH = ["OTHER_ACCOUNTS_VIA_RAM", "SELF"]


def share(region: Customer, arn: str, *accounts: str) -> str:
    """Run ``hsmbridge aws share-key`` and return its error message."""
    ran = run(region.folder, {}, "aws", "share-key", arn, *accounts)
    assert bool(ran.exit_code) is bool(ran.stderr), ran.stderr
    region.records.refresh()  # as the server does for each request
    return ran.stderr


def pages(kms: Any, **given: Any) -> list[list[str]]:
    return [[key["KeyArn"] for key in page["Keys"]] for page in kms.get_paginator("list_keys").paginate(**given)]


def test_a_share_allows_another_account_until_it_is_removed(region, kms):
    arn = new_arn(kms, MultiRegion=True)
    others = region.client("kms", account=OTHERS)
    assert not share(region, arn, OTHERS)
    blob = others.generate_data_key(KeyId=arn, KeySpec="AES_256")["CiphertextBlob"]
    assert others.decrypt(CiphertextBlob=blob)["KeyId"] == arn
    replica = kms.replicate_key(KeyId=arn, ReplicaRegion="us-west-2")["ReplicaKeyMetadata"]["Arn"]
    denying = policy(OWNERS, {"Effect": "Deny", "Principal": user("root", OTHERS), "Action": "kms:Encrypt"})
    kms.put_key_policy(KeyId=arn, Policy=json.dumps(denying))
    for attempt in (
        lambda: encrypt(others, arn),
        lambda: others.create_grant(KeyId=arn, GranteePrincipal=user("root", OTHERS)["AWS"], Operations=["Decrypt"]),
        lambda: region.client("kms", account=OTHERS, user="idle", policy=NOTHING).decrypt(CiphertextBlob=blob),
        lambda: region.client("kms", account="777788889999").decrypt(CiphertextBlob=blob),
        lambda: region.client("kms", "us-west-2", account=OTHERS, user="west").describe_key(KeyId=replica),
    ):
        with refused("AccessDeniedException"):
            attempt()
    assert not share(region, arn)
    with refused("AccessDeniedException"):
        others.decrypt(CiphertextBlob=blob)
    assert pages(others, ResourceOwners=SHARED) == [[]]


def test_a_shared_key_has_a_second_read_only_policy(region, kms):
    key = {"KeyId": new_arn(kms)}
    with refused("NotFoundException"):
        kms.get_key_policy(**key, PolicyName="AWS_RAM")
    share(region, key["KeyId"], "222233334444")
    listed = kms.get_paginator("list_key_policies").paginate(**key, PaginationConfig={"PageSize": 1})
    assert [page["PolicyNames"] for page in listed] == [["AWS_RAM"], ["default"]]
    text = kms.get_key_policy(**key, PolicyName="AWS_RAM")["Policy"]
    assert [each["Principal"] for each in json.loads(text)["Statement"]] == [user("root", "222233334444")] * 2
    with refused("ValidationException", "The AWS_RAM policy can only be managed by the RAM service."):
        kms.put_key_policy(**key, PolicyName="AWS_RAM", Policy=text)


def test_shared_keys_are_listed_on_request_after_the_own_ones(region, kms):
    account = "555566667777"
    consumer = region.client("kms", account=account)
    own = sorted(new_arn(consumer) for _ in range(3))
    new_arn(kms, OWNERS, {"Principal": user("root", account), "Action": "kms:*"})
    assert pages(consumer, ResourceOwners=SHARED) == [[]]
    assert pages(consumer, ResourceOwners=BOTH) == [own]
    shared = sorted(new_arn(kms) for _ in range(3))
    for arn in (*shared, new_arn(region.client("kms", "us-west-2", user="west"))):
        share(region, arn, account)
    assert pages(consumer) == pages(consumer, ResourceOwners=["SELF"]) == [own]
    assert pages(consumer, ResourceOwners=SHARED) == [shared]
    in_twos = pages(consumer, ResourceOwners=BOTH, PaginationConfig={"PageSize": 2})
    assert in_twos == [own[:2], own[2:], shared[:2], shared[2:]]
    for first, then in ((SHARED, ["SELF"]), (["SELF"], SHARED)):
        marker = consumer.list_keys(ResourceOwners=first, Limit=1)["NextMarker"]
        with refused("InvalidMarkerException"):
            consumer.list_keys(ResourceOwners=then, Marker=marker)


def test_only_customers_keys_are_shared_and_only_with_other_accounts(region, kms):
    arn = new_arn(kms)
    for wrong in (arn.rpartition("/")[2], metadata(kms, "alias/aws/s3")["Arn"]):
        assert "There is no customer managed key" in share(region, wrong, OTHERS)
    for account in ("111122223333", "4444"):
        assert "Name other accounts" in share(region, arn, account)
