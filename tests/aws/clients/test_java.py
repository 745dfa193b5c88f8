"""AWS's Java clients work, and Python decrypts the data that they encrypt with KMS keys."""

import json
import os
import subprocess
import sys
from base64 import b64decode, b64encode
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from aws_encryption_sdk import CommitmentPolicy, EncryptionSDKClient, StrictAwsKmsMasterKeyProvider
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_der_public_key

from aws.clients.fake_s3 import Objects, serving_objects
from aws.kms.calls import connect_store, new_arn
from aws.kms.key_store import PASSWORD, set_password
from bridge.jvm import find_jdk, jar_path
from support.aws.customer import ADMIN_PASSWORD
from support.aws.served import Served
from support.cli.command import clean_environment
from support.examples.projects import libraries
from support.needs import needs
from support.short_lived import QUICK_START, compile_java

pytestmark = needs("mvn")

REGION = "eu-west-3"  # where no other test makes a cluster
DATA = b"some data"


@dataclass(frozen=True)
class Cluster:
    """A cluster created by the Java SDK: its ID, its CA file, and a public key with a signature by its pair."""

    identifier: str
    authority: Path
    public: bytes
    signature: bytes


class Java:
    """A JVM that runs ``Clients``."""

    def __init__(self, process: subprocess.Popen[str], errors: Path) -> None:
        self._process = process
        self._errors = errors

    def send(self, *words: str | Path) -> list[str]:
        """Send a request and return the words of the response."""
        print(*words, file=self._process.stdin, flush=True)
        answer = self._process.stdout.readline().split()
        assert answer, self._errors.read_text()
        return answer

    def seal(self, client: str, key: str) -> bytes:
        return b64decode(self.send("seal", client, key, b64encode(DATA).decode())[0])

    def open(self, client: str, key: str, sealed: bytes) -> bytes:
        return b64decode(self.send("open", client, key, b64encode(sealed).decode())[0])


@pytest.fixture(scope="module")
def objects() -> Iterator[Objects]:
    with serving_objects() as server:
        yield server


@pytest.fixture(scope="module")
def java(served: Served, objects: Objects, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Java]:
    here = Path(__file__).parent / "java"
    folder = tmp_path_factory.mktemp("java")
    password = ADMIN_PASSWORD.decode()
    with served.environment():
        environment = clean_environment(
            served.home,
            {
                "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",  # with hsmbridge
                "AWS_REGION": REGION,
                "AWS_ENDPOINT_URL_S3": objects.url,
                "AWS_ENDPOINT_URL": served.url,  # keep all other requests on this machine
                "AWS_EC2_METADATA_DISABLED": "true",
                "AWS_CREDENTIAL_PROFILES_FILE": served.variables["AWS_SHARED_CREDENTIALS_FILE"],
                "HSMBRIDGE_ADMIN_PASSWORD": password,
                "HSMBRIDGE_NEW_PASSWORD": password,
                "HSM_USER": "alice",
                "HSM_PASSWORD": password,
            },
        )
    jars = libraries(here, environment)
    compile_java(here, folder, "--release", "17", "-Xlint:all,-classfile", libraries=jars)
    command = [find_jdk() / "bin" / "java", *QUICK_START, "-cp", ":".join(map(str, [jar_path(), folder, *jars]))]
    errors = folder / "errors"
    with (
        errors.open("w") as log,
        subprocess.Popen(
            [*command, "Clients"], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True
        ) as process,
    ):
        yield Java(process, errors)
        process.kill()


@pytest.fixture(scope="module")
def cluster(java: Java, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    folder = tmp_path_factory.mktemp("customer")
    identifier, public, signature = java.send("cluster", folder, "message")
    return Cluster(identifier, folder / "customerCA.crt", b64decode(public), b64decode(signature))


@pytest.fixture(scope="module")
def key(served: Served, cluster: Cluster) -> str:
    """The ARN of a KMS key in that cluster."""
    served.client("cloudhsmv2", region=REGION).create_hsm(ClusterId=cluster.identifier, AvailabilityZone=f"{REGION}b")
    set_password(served.home / "clusters" / cluster.identifier)
    kms = served.client("kms", region=REGION)
    given = {"CloudHsmClusterId": cluster.identifier, "TrustAnchorCertificate": cluster.authority.read_text()}
    given |= {"CustomKeyStoreName": "store", "KeyStorePassword": PASSWORD}
    store = kms.create_custom_key_store(**given)["CustomKeyStoreId"]
    assert connect_store(kms, store) == "CONNECTED"
    return new_arn(kms, Origin="AWS_CLOUDHSM", CustomKeyStoreId=store)


def test_one_program_creates_a_cluster_and_signs_in_it(cluster):
    public = load_der_public_key(cluster.public)
    assert isinstance(public, ec.EllipticCurvePublicKey)
    public.verify(cluster.signature, b"message", ec.ECDSA(SHA256()))


def test_the_sdk_parses_responses_in_xml_and_cbor(java):
    assert java.send("forms") == ["111122223333", "HsmUnhealthy"]


def test_the_encryption_sdks_of_java_and_python_interoperate(served, java, key):
    client = EncryptionSDKClient(commitment_policy=CommitmentPolicy.REQUIRE_ENCRYPT_REQUIRE_DECRYPT)
    with served.environment():
        provider = StrictAwsKmsMasterKeyProvider(key_ids=[key])
        opened, header = client.decrypt(source=java.seal("encryption-sdk", key), key_provider=provider)
        sealed, _ = client.encrypt(source=DATA, key_provider=provider)
    assert opened == DATA
    assert header.encryption_context["Purpose"] == "test"
    assert java.open("encryption-sdk", key, sealed) == DATA


def test_objects_of_the_s3_encryption_client_have_data_keys_of_kms(served, java, objects, key):
    kms = served.client("kms", region=REGION)
    name = java.seal("s3", key).decode()
    content, metadata = objects.kept[f"/bucket/{name}"]
    found = {name.removeprefix("x-amz-meta-x-amz-"): value for name, value in metadata.items()}
    context = json.loads(found["matdesc"])
    data_key = kms.decrypt(KeyId=key, CiphertextBlob=b64decode(found["key-v2"]), EncryptionContext=context)["Plaintext"]
    assert AESGCM(data_key).decrypt(b64decode(found["iv"]), content, None) == DATA

    made = kms.generate_data_key(KeyId=key, KeySpec="AES_256", EncryptionContext=context)
    found["key-v2"] = b64encode(made["CiphertextBlob"]).decode()
    content = AESGCM(made["Plaintext"]).encrypt(b64decode(found["iv"]), DATA, None)
    objects.kept["/bucket/from-python"] = content, {f"x-amz-meta-x-amz-{name}": value for name, value in found.items()}
    assert java.open("s3", key, b"from-python") == DATA


def test_envelopes_of_tink_have_data_keys_of_kms(served, java, key):
    kms = served.client("kms", region=REGION)
    envelope = java.seal("tink", key)
    end = 4 + int.from_bytes(envelope[:4])
    form = kms.decrypt(KeyId=key, CiphertextBlob=envelope[4:end])["Plaintext"]
    data_key = AESGCM(form[-32:])
    content = envelope[end:]
    assert data_key.decrypt(content[:12], content[12:], b"test") == DATA

    wrapped = kms.encrypt(KeyId=key, Plaintext=form)["CiphertextBlob"]
    sealed = len(wrapped).to_bytes(4) + wrapped + content[:12] + data_key.encrypt(content[:12], DATA, b"test")
    assert java.open("tink", key, sealed) == DATA
