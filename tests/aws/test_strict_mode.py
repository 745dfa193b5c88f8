"""The uses that AWS's API records for the report, and refuses in strict mode."""

from collections import Counter
from contextlib import closing
from typing import Any

import pytest

from aws.kms.calls import NOTHING, new_key, refused
from aws.kms.key_store import KeyStore
from aws.strict import recording, refused_if
from bridge.aws.cloudhsm import REALISTIC
from bridge.aws.core.findings import Findings
from bridge.aws.core.models import service_model
from bridge.aws.core.records import Place
from bridge.aws.core.service import Call, Caller
from bridge.aws.iam.identities import FIRST_ACCOUNT, Identities
from bridge.aws.kms import quotas
from bridge.engine.findings.observations import SET_UP, Observation
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.report import report_of
from bridge.store.home.stored_counts import StoredCounts, clear_uses, read_uses
from support.aws.account import REGION
from support.aws.customer import NEW, Customer

OFF, ON, LIMITS = Strictness
TOO_QUICK = "You have exceeded the rate at which you may call KMS. Reduce the frequency of your calls."


@pytest.fixture(scope="module")
def store(region: Customer) -> KeyStore:
    created = KeyStore(region)
    assert created.connect() == "CONNECTED"
    return created


def test_program_that_aws_accepts_records_no_finding(customer):
    kms = customer.client("kms")
    ec2 = customer.client("ec2")
    with recording(customer, LIMITS) as rows:
        subnets = [subnet["SubnetId"] for subnet in ec2.describe_subnets()["Subnets"]]
        created = customer.cloudhsm.create_cluster(HsmType="hsm2m.medium", Mode="FIPS", SubnetIds=subnets)["Cluster"]
        assert customer.described(created["ClusterId"])["State"] == "UNINITIALIZED"
        hsm = customer.add_hsm(created["ClusterId"])
        customer.cloudhsm.delete_hsm(ClusterId=created["ClusterId"], HsmId=hsm["HsmId"])
        key = new_key(kms)
        for _ in range(7):
            kms.decrypt(CiphertextBlob=kms.encrypt(KeyId=key, Plaintext=b"x")["CiphertextBlob"])
        kms.get_public_key(KeyId=new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY"))
        assert rows() == {}
    counted = {Observation("KMS", name): 7 for name in ("Encrypt", "Decrypt")}
    counted |= {Observation(SET_UP, name): 1 for name in ("CreateCluster", "CreateHsm", "DeleteHsm")}
    assert read_uses(customer.folder / "aws") == counted
    assert read_uses(customer.folder / "aws/kms" / REGION) == Counter()


def test_unknown_subnet_is_only_recorded(customer):
    customer.client("ec2").describe_subnets(SubnetIds=["subnet-11111111"])
    with recording(customer, LIMITS) as rows:
        customer.new_cluster()
        assert report_of(read_uses(customer.folder / "aws"))["may-be-refused"] == []
        assert rows() == {("any-subnet", "subnet-11111111"): 1, ("any-subnet", "subnet-22222222"): 1}


@pytest.mark.parametrize(("service", "count"), [("cloudhsm.amazonaws.com", 0), ("kms.amazonaws.com", 1)])
def test_creating_a_cluster_needs_the_service_linked_role(customer, service, count):
    condition = {"StringEquals": {"iam:AWSServiceName": service}}
    statements = [
        {"Effect": "Allow", "Action": "cloudhsm:*", "Resource": "*"},
        {"Effect": "Allow", "Action": "iam:CreateServiceLinkedRole", "Resource": "*", "Condition": condition},
    ]
    client = customer.client("cloudhsmv2", policy={"Statement": statements}, user="operator")
    with recording(customer, LIMITS) as rows:
        client.create_cluster(**NEW)
        assert rows().get(("service-linked-role", ""), 0) == count


@pytest.mark.parametrize("key", ["test", FIRST_ACCOUNT])
def test_test_credentials_are_only_recorded(customer, key):
    customer.api.identities = Identities(customer.users, customer.clock, tests=True)
    with recording(customer, LIMITS) as rows:
        customer.client_with({"AccessKeyId": key, "SecretAccessKey": "test", "SessionToken": None}, "kms").list_keys()
        assert rows() == {("test-login", ""): 1}


def test_new_user_role_or_policy_is_recorded_for_some_seconds(customer):
    with recording(customer, LIMITS) as rows:
        sts = customer.client("sts", user="new")
        customer.identities.put_role("app", FIRST_ACCOUNT, NOTHING, None, 3600)
        role = sts.assume_role(RoleArn=f"arn:aws:iam::{FIRST_ACCOUNT}:role/app", RoleSessionName="one")["Credentials"]
        for seconds in (0, 5):
            customer.clock.move(seconds)
            customer.client_with(role, "sts").get_caller_identity()
        sts.get_caller_identity()
        assert rows() == {("policy-at-once", "new"): 1, ("policy-at-once", "app"): 1}


def test_first_user_is_not_new(customer):
    with closing(StoredCounts(customer.folder)) as uses:
        customer.api.findings = Findings(uses, clock=customer.clock)
        customer.cloudhsm.describe_clusters()
    assert read_uses(customer.folder) == Counter()


@pytest.mark.parametrize(
    ("elements", "count"),
    [
        ({"Action": ["cloudhsm:Connect"]}, 1),
        ({"Action": "CloudHSM:connect"}, 1),
        ({"Action": ["cloudhsm:*"]}, 0),
        ({"Action": "*", "Resource": ["*", "arn:aws:logs:*:*:log-group:connect"]}, 0),
    ],
)
def test_policy_naming_the_connect_action_is_recorded(region, elements, count):
    policy = {"Statement": [{"Effect": "Allow", "Resource": "*", **elements}]}
    caller = Caller(FIRST_ACCOUNT, "officer", "key", (policy,))
    place = Place(FIRST_ACCOUNT, REGION)
    with recording(region, LIMITS) as rows:
        region.api.authorize_action("cloudhsmv2", Call("Connect", {"ClusterId": "cluster-1"}, caller, place, 0, ""))
        assert rows().get(("connect-action", ""), 0) == count


@pytest.mark.parametrize("strictness", [ON, LIMITS])
def test_new_grant_needs_its_token(region, kms, strictness):
    key = new_key(kms)
    grantee = region.client("kms", policy=NOTHING, user="grantee")
    arn = f"arn:aws:iam::{FIRST_ACCOUNT}:user/grantee"
    params = {"KeyId": key, "Plaintext": b"x"}
    with recording(region, strictness) as rows:
        token = kms.create_grant(KeyId=key, GranteePrincipal=arn, Operations=["Encrypt"])["GrantToken"]
        other = kms.create_grant(KeyId=key, GranteePrincipal=arn, Operations=["Decrypt"])["GrantToken"]
        grantee.encrypt(**params, GrantTokens=[token])
        kms.encrypt(**params)
        with refused("AccessDeniedException"):
            grantee.describe_key(KeyId=key)
        assert rows() == {}
        message = (
            f"User: {arn} is not authorized to perform: kms:Encrypt on resource: arn:aws:kms:{REGION}:{FIRST_ACCOUNT}:"
            f"key/{key} because no identity-based policy allows the kms:Encrypt action. Like AWS"
        )
        for tokens in ([], [other]):
            with refused_if(strictness is LIMITS, "AccessDeniedException", message):
                grantee.encrypt(**params, GrantTokens=tokens)
        region.clock.move(5)
        grantee.encrypt(**params)
        kms.create_grant(KeyId=key, GranteePrincipal=arn, Operations=["Encrypt"])
        grantee.encrypt(**params)  # the old grant is enough
        assert rows() == {("grant-at-once", "kms:Encrypt"): 2}


def test_new_grant_that_would_never_help_is_not_recorded(region, kms):
    key = new_key(kms)
    user = region.client("kms", policy=NOTHING, user="grantee")
    with recording(region) as rows:
        kms.create_grant(KeyId=key, GranteePrincipal=f"arn:aws:iam::{FIRST_ACCOUNT}:root", Operations=["Encrypt"])
        with refused("AccessDeniedException"):
            user.encrypt(KeyId=key, Plaintext=b"x")
        assert rows() == {}


@pytest.mark.parametrize("strictness", [OFF, ON])
def test_key_pair_in_a_key_store_is_a_finding(store, strictness, monkeypatch):
    pair = {"KeySpec": "ECC_NIST_P256", "KeyUsage": "SIGN_VERIFY"}
    message = "KeySpec ECC_NIST_P256 is not supported for Origin AWS_CLOUDHSM"
    with recording(store.customer, strictness) as rows:
        with refused("ValidationException", message):
            store.new_key(**pair)
        assert rows() == {}
        monkeypatch.setattr(store.customer.service, "asymmetric", True)
        store.new_key(**pair)
        assert rows() == {("key-pairs-in-key-store", "ECC_NIST_P256"): 1}


@pytest.mark.parametrize("strictness", [ON, LIMITS])
def test_each_operation_has_its_quota(region, kms, strictness):
    key = new_key(kms)
    elsewhere = region.client("kms", region="eu-west-1")
    with recording(region, strictness) as rows:
        for _ in range(5):
            kms.describe_custom_key_stores()
            kms.enable_key(KeyId=key)
        elsewhere.describe_custom_key_stores()
        assert rows() == {}
        region.clock.move(0.9)
        with refused_if(strictness is LIMITS, "ThrottlingException", TOO_QUICK):
            kms.describe_custom_key_stores()
        region.clock.move(0.2)
        kms.describe_custom_key_stores()
        assert rows() == {("kms-rate", "DescribeCustomKeyStores"): 1}


def test_quotas_name_existing_operations_and_specs():
    model = service_model("kms")
    known = {*model.operation_names, *model.shape_for("DataKeyPairSpec").enum, "RSA", "ECC", "ML", "ML_KEM"}
    assert set(quotas._RATES) <= known


def test_data_key_pair_operations_share_the_quota_of_a_spec(region, kms):
    params = {"KeyId": new_key(kms), "KeyPairSpec": "RSA_4096", "DryRun": True}
    with recording(region, LIMITS):
        with refused("DryRunOperationException"):
            kms.generate_data_key_pair(**params)
        with refused("ThrottlingException", "kms-rate"):
            kms.generate_data_key_pair_without_plaintext(**params)
        kms.generate_data_key_pair(KeyId=params["KeyId"], KeyPairSpec="ECC_NIST_P256")


def call_repeatedly(customer: Customer, times: int, operation: str, **params: Any) -> None:
    """Call KMS many times, without the cost of a client."""
    place = Place(FIRST_ACCOUNT, REGION)
    call = Call(operation, params, Caller(FIRST_ACCOUNT, "somebody", ""), place, customer.clock(), "")
    method = {"Encrypt": customer.service.encrypt, "Sign": customer.service.sign}[operation]
    for _ in range(times):
        method(call._replace(findings=customer.api.findings))


def test_signatures_share_the_quota_of_their_key_type(region, kms):
    first, second = (new_key(kms, spec, "SIGN_VERIFY") for spec in ("ECC_NIST_P256", "ECC_SECG_P256K1"))
    params = {"Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}
    with recording(region, LIMITS):
        call_repeatedly(region, 1000, "Sign", KeyId=first, **params)
        with refused("ThrottlingException", "kms-rate"):
            kms.sign(KeyId=second, **params)


@pytest.mark.parametrize("strictness", [ON, LIMITS])
def test_key_store_has_its_quota(store, strictness):
    clear_uses(store.home)
    store.disconnect()
    store.connect()
    params = {"KeyId": store.new_key(), "Plaintext": b"x"}
    with recording(store.customer, strictness) as rows:
        call_repeatedly(store.customer, 1799, "Encrypt", **params)
        store.client.generate_random(NumberOfBytes=1, CustomKeyStoreId=store.identifier)
        assert rows() == {}
        with refused_if(strictness is LIMITS, "ThrottlingException", TOO_QUICK):
            store.client.encrypt(**params)
        store.customer.clock.move(1)
        store.client.encrypt(**params)
        assert rows() == {("key-store-rate", "Encrypt"): 1}
    assert read_uses(store.home) == Counter(), "KMS's own session is no program's"


def test_using_a_key_store_without_waiting_is_recorded(store, monkeypatch):
    params = {"KeyId": store.new_key(), "Plaintext": b"x"}
    named = {"CustomKeyStoreId": store.identifier}
    with recording(store.customer) as rows:
        store.disconnect()
        store.client.connect_custom_key_store(**named)
        store.client.encrypt(**params)
        store.new_key()
        early = {("connect-at-once", "Encrypt"): 1, ("connect-at-once", "CreateKey"): 1}
        assert store.shown()["ConnectionState"] == "CONNECTED"
        store.client.encrypt(**params)
        assert rows() == early
    monkeypatch.setattr(store.customer.hsm, "delays", REALISTIC)  # as with limits
    with recording(store.customer, LIMITS) as rows:
        store.disconnect()
        store.client.connect_custom_key_store(**named)
        with refused("KMSInvalidStateException"):
            store.client.encrypt(**params)
        store.customer.clock.move(REALISTIC.connect_key_store)
        store.client.encrypt(**params)
        assert rows() == {}


def test_using_an_hsm_without_waiting_is_recorded(customer, monkeypatch):
    kms = customer.client("kms")
    named = {"ClusterId": customer.active_cluster()}

    def create_hsm() -> str:
        return str(customer.cloudhsm.create_hsm(**named, AvailabilityZone=f"{REGION}b")["Hsm"]["HsmId"])

    with recording(customer) as rows:
        hsm = create_hsm()
        anchor = {"TrustAnchorCertificate": customer.authority.certificate, "KeyStorePassword": "ofKmsuser"}
        kms.create_custom_key_store(CustomKeyStoreName="store", CloudHsmClusterId=named["ClusterId"], **anchor)
        customer.cloudhsm.delete_hsm(**named, HsmId=hsm)
        assert rows() == {("hsm-at-once", "CreateCustomKeyStore"): 1, ("hsm-at-once", "DeleteHsm"): 1}
    customer.described(named["ClusterId"])
    monkeypatch.setattr(customer.hsm, "delays", REALISTIC)  # as with limits
    with recording(customer, LIMITS) as rows:
        hsm = create_hsm()
        with refused("CloudHsmInvalidRequestException", "is changing"):
            customer.cloudhsm.delete_hsm(**named, HsmId=hsm)
        customer.clock.move(REALISTIC.create_hsm)
        customer.cloudhsm.delete_hsm(**named, HsmId=hsm)
        assert rows() == {}
