"""The outputs of describe-key and list-aliases give KMS keys with production's identifiers."""

import json
import uuid
from contextlib import contextmanager
from pathlib import Path

import boto3
import pytest
from botocore.exceptions import ClientError
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from bridge.aws.kms.key_specs import SPECS
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.engine import HsmError
from bridge.testing.aws import AwsEndpoint
from bridge.twin.plan import plan_of
from support.cli.command import process, run
from support.cli.stock import PASSWORD, secret_entry, shell, write_keystore
from twin.outputs import AES, EC, ENVIRONMENT, key, page, plan_from, save_files

pytestmark = pytest.mark.programs

ACCOUNT = "444455556666"
REGION = "eu-west-1"
DATA = "1234abcd-12ab-34cd-56ef-1234567890ab"
SIGNER = "0987dcba-09fe-87dc-65ba-ab0987654321"
SHARED = "mrk-1234abcd12ab34cd56ef1234567890ab"


def arn(name: str, region: str = REGION) -> str:
    return f"arn:aws:kms:{region}:{ACCOUNT}:{name}"


def described(identifier: str, region: str = REGION, **more) -> dict:
    metadata = {"KeyId": identifier, "Arn": arn(f"key/{identifier}", region), "KeySpec": "SYMMETRIC_DEFAULT"}
    return {"KeyMetadata": metadata | {"KeyState": "Enabled", "CreationDate": "2024-03-04T10:00:00+01:00"} | more}


def aliases(**targets: str) -> dict:
    entries = [
        {"AliasName": f"alias/{name}", "AliasArn": arn(f"alias/{name}"), "TargetKeyId": target}
        for name, target in targets.items()
    ]
    unused = {"AliasName": "alias/aws/s3", "AliasArn": arn("alias/aws/s3")}
    return {"Aliases": [unused, *entries]}


EC_SIGNER = described(SIGNER, KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")
PRODUCTION = (described(DATA), EC_SIGNER, aliases(data=DATA, signer=SIGNER))


@pytest.fixture(scope="module")
def process_of_aws():
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("HSMBRIDGE_SOURCE_PASSWORD", PASSWORD)
        with AwsEndpoint(fail_on="never") as endpoint:
            yield endpoint


@pytest.fixture
def aws(process_of_aws) -> AwsEndpoint:
    process_of_aws.shape = {}
    process_of_aws.reset()
    return process_of_aws


def start_twin(aws: AwsEndpoint, folder: Path, *contents):
    """Reset the endpoint to a twin, and return a client of KMS."""
    save_files(folder, *contents)
    aws.shape = {"twin": folder}
    aws.reset()
    return aws.client("kms")


def client_in(aws: AwsEndpoint, region: str):
    return aws.session.client("kms", endpoint_url=aws.url, region_name=region)


@pytest.mark.parametrize("name", [DATA, arn(f"key/{DATA}"), "alias/data", arn("alias/data")])
def test_a_key_is_found_by_each_of_production_s_names(aws, tmp_path, name):
    kms = start_twin(aws, tmp_path, *PRODUCTION)

    encrypted = kms.encrypt(KeyId=name, Plaintext=b"hello")

    assert encrypted["KeyId"] == arn(f"key/{DATA}")
    assert kms.decrypt(CiphertextBlob=encrypted["CiphertextBlob"])["Plaintext"] == b"hello"


def test_the_cluster_is_in_production_s_account_and_region_until_a_reset_without_the_twin(aws, tmp_path):
    files = save_files(tmp_path, *PRODUCTION)

    aws.active_cluster(twin=files)

    assert aws.region == REGION
    assert aws.client("sts").get_caller_identity()["Account"] == ACCOUNT
    assert len(aws.client("cloudhsmv2").describe_clusters()["Clusters"]) == 1
    assert f"2 keys of {ACCOUNT} in {REGION}" in aws.twin_summary
    aws.reset()
    assert aws.client("sts").get_caller_identity()["Account"] == "111122223333"
    assert aws.client("kms").list_keys()["Keys"] == []


def without_dates(answer: dict) -> dict:
    new = ("CreationDate", "LastUpdatedDate", "DeletionDate", "CurrentKeyMaterialId")
    return {name: value for name, value in answer.items() if name not in new}


def outputs_of(aws: AwsEndpoint) -> list[dict]:
    outputs = []
    for region in ("us-east-1", REGION):
        kms = client_in(aws, region)
        keys = [kms.describe_key(KeyId=key["KeyArn"])["KeyMetadata"] for key in kms.list_keys()["Keys"]]
        outputs += [{"KeyMetadata": without_dates(key)} for key in keys]
        outputs.append({"Aliases": [without_dates(alias) for alias in kms.list_aliases()["Aliases"]]})
    return outputs


def test_a_twin_answers_as_its_original(aws, tmp_path):
    kms = aws.client("kms")
    for name, spec in SPECS.items():
        if name not in ("RSA_3072", "RSA_4096"):
            usage = next(iter(spec.algorithms))
            key = kms.create_key(KeySpec=name, KeyUsage=usage, Description=f"über {name}")["KeyMetadata"]
            kms.create_alias(AliasName=f"alias/team/{name}", TargetKeyId=key["KeyId"])
    kms.disable_key(KeyId=kms.create_key()["KeyMetadata"]["KeyId"])
    kms.schedule_key_deletion(KeyId=kms.create_key()["KeyMetadata"]["KeyId"])
    kms.create_key(Origin="EXTERNAL")
    kms.replicate_key(KeyId=kms.create_key(MultiRegion=True)["KeyMetadata"]["KeyId"], ReplicaRegion=REGION)
    kms.describe_key(KeyId="alias/aws/s3")
    original = outputs_of(aws)

    start_twin(aws, tmp_path, *original)

    assert plan_of([tmp_path]).notes == ()
    assert outputs_of(aws) == original


@pytest.mark.parametrize("origin", ["AWS_KMS", "EXTERNAL"])
def test_one_replica_s_output_gives_the_related_keys(aws, tmp_path, origin):
    related = {
        "MultiRegionKeyType": "REPLICA",
        "PrimaryKey": {"Arn": arn(f"key/{SHARED}", "us-west-2"), "Region": "us-west-2"},
        "ReplicaKeys": [{"Arn": arn(f"key/{SHARED}"), "Region": REGION}],
    }
    kms = start_twin(aws, tmp_path, described(SHARED, Origin=origin, MultiRegionConfiguration=related))

    encrypted = kms.encrypt(KeyId=SHARED, Plaintext=b"hello")

    assert encrypted["KeyId"] == arn(f"key/{SHARED}")
    assert client_in(aws, "us-west-2").decrypt(CiphertextBlob=encrypted["CiphertextBlob"])["Plaintext"] == b"hello"


@pytest.mark.parametrize("label", ["data", "alias/data", DATA])
def test_with_a_key_file_a_stored_ciphertext_opens_in_the_next_twin(aws, tmp_path, label):
    write_keystore(tmp_path / "test-keys.p12", "PKCS12", {label: secret_entry("AES", 256)}, {})
    stored = start_twin(aws, tmp_path, *PRODUCTION).encrypt(KeyId=DATA, Plaintext=b"hello")["CiphertextBlob"]

    assert start_twin(aws, tmp_path).decrypt(CiphertextBlob=stored)["Plaintext"] == b"hello"
    assert plan_of([tmp_path / "0.json"]).keys == ()

    (tmp_path / "test-keys.p12").unlink()
    with pytest.raises(ClientError, match="InvalidCiphertextException"):
        start_twin(aws, tmp_path).decrypt(CiphertextBlob=stored)


def test_a_pinned_public_key_verifies_the_twin_s_signature(aws, tmp_path):
    shell("openssl ecparam -name prime256v1 -genkey -noout -out signer.pem", tmp_path)
    pinned = load_pem_private_key((tmp_path / "signer.pem").read_bytes(), None).public_key()
    kms = start_twin(aws, tmp_path, *PRODUCTION)

    signed = kms.sign(KeyId="alias/signer", Message=b"hello", SigningAlgorithm="ECDSA_SHA_256")

    pinned.verify(signed["Signature"], b"hello", ec.ECDSA(SHA256()))
    assert plan_of([tmp_path]).keys == ()


@pytest.mark.parametrize("command", [["init"], ["aws", "--ready"]])
def test_a_key_file_of_another_spec_is_refused_and_leaves_nothing(tmp_path, command):
    folder = tmp_path / "production"
    folder.mkdir()
    save_files(folder, *PRODUCTION)
    shell("openssl ecparam -name secp384r1 -genkey -noout -out signer.pem", folder)

    refused = run(tmp_path / "home", ENVIRONMENT | {"HSM_USER": "app"}, *command, "--twin", folder)

    assert f"is EC secp384r1, but the KMS key {SIGNER} is ECC_NIST_P256" in refused.stderr
    assert list(tmp_path.iterdir()) == [folder]


@contextmanager
def served(home: Path, *options, region: str = ""):
    """Yield a client of KMS with the variables that `hsmbridge aws login` prints."""
    environment = ENVIRONMENT | {"AWS_REGION": region, "AWS_DEFAULT_REGION": ""}
    try:
        started = process(home, environment, "aws", *options)
        assert started.returncode == 0, started.stderr
        lines = process(home, environment, "aws", "login", "--format", "env").stdout.splitlines()
        login = dict(line.split("=", 1) for line in lines)
        keys = login["AWS_ACCESS_KEY_ID"], login["AWS_SECRET_ACCESS_KEY"]
        session = boto3.Session(*keys, region_name=login["AWS_REGION"])
        yield session.client("kms", endpoint_url=login["AWS_ENDPOINT_URL_KMS"])
    finally:
        process(home, {}, "aws", "--stop")


def test_the_first_user_of_a_container_finds_the_keys(tmp_path):
    folder = tmp_path / "production"
    folder.mkdir()
    save_files(folder, *PRODUCTION)

    with served(tmp_path / "home", "--ready", "--twin", folder) as kms:
        assert kms.describe_key(KeyId="alias/data")["KeyMetadata"]["Arn"] == arn(f"key/{DATA}")

    save_files(folder, described(str(uuid.uuid4())))
    with pytest.raises(HsmError, match="was created with --twin of content"):
        make_ready(tmp_path / "home", [str(folder)])


def test_a_region_from_an_earlier_login_does_not_hide_the_keys(tmp_path):
    (file,) = save_files(tmp_path, list(PRODUCTION))

    with served(tmp_path / "home", "--ready", "--twin", file, region="us-east-1") as kms:
        found = kms.describe_key(KeyId="alias/data")["KeyMetadata"]
        elsewhere = process(tmp_path / "home", {"AWS_REGION": "us-east-1"}, "aws")
        there = process(tmp_path / "home", {"AWS_REGION": REGION}, "aws")

    assert found["Arn"] == arn(f"key/{DATA}")
    assert f"The twin is in {REGION}, but your variables select us-east-1." in elsewhere.stderr
    assert there.stderr == ""


def test_the_server_of_a_home_from_init_has_the_keys(tmp_path):
    (file,) = save_files(tmp_path, "".join(map(json.dumps, PRODUCTION)))
    made = run(tmp_path / "home", ENVIRONMENT | {"HSM_USER": "app"}, "init", "--twin", file)
    assert f"2 keys of {ACCOUNT} in {REGION}. Aliases: 2." in made.stdout

    with served(tmp_path / "home") as kms:
        assert kms.describe_key(KeyId="alias/data")["KeyMetadata"]["Arn"] == arn(f"key/{DATA}")

    run(tmp_path / "home", {}, "aws", "add-user", "batch")
    assert run(tmp_path / "home", {}, "aws", "list-users").stdout.count(ACCOUNT) == 2


def test_a_home_that_has_users_keeps_its_first_account(tmp_path):
    run(tmp_path / "home", {}, "aws", "add-user", "batch")
    (file,) = save_files(tmp_path, described(DATA))

    made = process(tmp_path / "home", ENVIRONMENT | {"HSM_USER": "app"}, "init", "--twin", file)

    assert f"add-user NAME --account {ACCOUNT}" in made.stderr


def test_a_spec_that_hsmbridge_lacks_is_left_out(tmp_path):
    (file,) = save_files(tmp_path, described(DATA, KeySpec="SM2", KeyUsage="SIGN_VERIFY"))

    made = process(tmp_path / "home", ENVIRONMENT | {"HSM_USER": "app"}, "init", "--twin", file)

    assert made.returncode == 0
    assert f"hsmbridge has no SM2 keys for SIGN_VERIFY: '{DATA}'" in made.stderr


@pytest.mark.parametrize(
    ("content", "note"),
    [
        (aliases(data=DATA), "symmetric if no output of `describe-key` has them: 'alias/data'"),
        (described(DATA, Origin="AWS_CLOUDHSM", CustomKeyStoreId="cks-1"), "outside any custom key store"),
        (described(DATA, KeyState="Unavailable"), "in the state Unavailable are Disabled"),
        (described(DATA, Origin="EXTERNAL", ValidTo=1.8e9), "does not expire"),
        (described(DATA, KeyManager="AWS"), "customer managed if no output of `list-aliases` has them"),
        ([described(DATA), {"AliasName": "alias/a", "TargetKeyId": DATA}], "region of the KMS keys: 'alias/a'"),
        (described(DATA, FieldOfNextYear=1), "left out: 'FieldOfNextYear'"),
        ([described(DATA), aliases(data=DATA) | {"NextToken": "x"}], "later pages are missing"),
    ],
)
def test_a_difference_is_said_once(tmp_path, content, note):
    plan = plan_from(tmp_path, content)

    assert len(plan.kms_keys) == 1
    assert len(plan.notes) == 1
    assert note in plan.notes[0]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ({"KeyId": DATA, "KeyState": "Enabled"}, "no 'Arn' of KMS"),
        ({"Aliases": [{"AliasName": "alias/a", "TargetKeyId": DATA}]}, "no 'AliasArn' of KMS"),
        (described("my-key"), "is not the identifier of a KMS key"),
    ],
)
def test_an_entry_without_its_identifier_is_refused(tmp_path, content, message):
    with pytest.raises(HsmError, match=message):
        plan_from(tmp_path, content)


@pytest.mark.parametrize(
    ("fields", "usage", "state", "note"),
    [
        ({"KeyState": None, "Enabled": False}, "ENCRYPT_DECRYPT", "Disabled", None),
        ({"KeyState": None}, "ENCRYPT_DECRYPT", "Enabled", "are enabled if their output has no 'KeyState'"),
        ({"KeySpec": "HMAC_256"}, "GENERATE_VERIFY_MAC", "Enabled", None),
        ({"KeySpec": "RSA_2048", "EncryptionAlgorithms": ["RSAES_OAEP_SHA_1"]}, "ENCRYPT_DECRYPT", "Enabled", None),
        ({"KeySpec": "ECC_NIST_P256"}, "SIGN_VERIFY", "Enabled", "sign if their output has no 'KeyUsage'"),
    ],
)
def test_missing_field_follows_from_the_others_or_is_noted(tmp_path, fields, usage, state, note):
    plan = plan_from(tmp_path, described(DATA, **fields))

    assert plan.kms_keys[0].usage == usage
    assert plan.kms_keys[0].state == state
    if note:
        assert len(plan.notes) == 1
        assert note in plan.notes[0]
    else:
        assert plan.notes == ()


def test_two_outputs_that_disagree_are_noted(tmp_path):
    plan = plan_from(tmp_path, described(DATA), described(DATA, KeyState="Disabled"))

    assert plan.kms_keys[0].state == "Disabled"
    assert "KMS keys that have changed between two outputs are as in the last one" in plan.notes[0]


@pytest.mark.parametrize(("listed", "is_for_kms"), [(EC, False), (AES, True)])
def test_file_goes_to_the_listed_key_if_it_fits_and_else_to_the_alias(tmp_path, listed, is_for_kms):
    save_files(tmp_path, *PRODUCTION, page(key("signer", listed)))
    shell("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out signer.key", tmp_path)

    plan = plan_of([tmp_path])

    assert any(each.given for each in plan.kms_keys) is is_for_kms
    assert any(each.file for each in plan.keys) is not is_for_kms
