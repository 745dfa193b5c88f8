"""Key files and keystores give a twin's keys their values and certificates."""

import json
import shutil
import subprocess
import sys
import zipfile
from contextlib import closing
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

import runtime_builder
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, MechanismType
from bridge.testing.hsm import TemporaryHsm
from bridge.twin.certificates import stored_certificates
from bridge.twin.creation import create
from bridge.twin.plan import plan_of
from support.cli.command import clean_environment, process, run
from support.cli.importer import QUICK_JVM, der, public_key
from support.cli.stock import KEY_PASSWORD, KEYSTORES, PASSWORD, shell
from twin.outputs import AES, EC, ENVIRONMENT, QUICK, key, page

pytestmark = pytest.mark.programs

RSA = {"key-type": "rsa", "modulus-size-bits": 2048}
P384 = EC | {"curve": "secp384r1"}
PASSWORDS = {"HSMBRIDGE_SOURCE_PASSWORD": PASSWORD, "HSMBRIDGE_KEY_PASSWORD": KEY_PASSWORD}


class Folder:
    """A twin's folder, for which the files of :mod:`support.cli.stock` are in the current one."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.home = path.with_name("home")
        path.mkdir()

    def add(self, *names: str, **renamed: str) -> None:
        for name in names:
            shutil.copy(name, self.path)
        for stem, name in renamed.items():
            shutil.copy(name, self.path / f"{stem}{Path(name).suffix}")

    def list_keys(self, *keys) -> None:
        (self.path / "keys.json").write_text(json.dumps(page(*keys)))

    def public_keys(self) -> dict[str, bytes | None]:
        create(self.home, plan_of([self.path]), **QUICK)
        with closing(Cluster(self.home)) as cluster:
            return {each.label: each.attributes.get(Attribute.PUBLIC_KEY_INFO) for each in cluster.first().all()}


@pytest.fixture
def folder(stock, tmp_path, monkeypatch) -> Folder:
    monkeypatch.chdir(shutil.copytree(stock, tmp_path / "work"))
    for name, value in PASSWORDS.items():
        monkeypatch.setenv(name, value)
    return Folder(tmp_path / "production")


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_a_keystore_gives_its_values_to_the_keys_with_its_aliases(folder, name, reader):
    folder.add(name)
    folder.list_keys(key("RSA", RSA), key("ec", P384), key("other", P384))

    found = folder.public_keys()

    assert found["RSA"] == public_key("rsa.pem")
    assert found["RSA:Public"] == public_key("rsa.pem")
    assert found["ec"] == public_key("ec.pem")
    assert found["other"] != public_key("ec.pem")


@pytest.mark.parametrize(
    "name", ["rsa.key", "chain.pem", "encrypted.pem", "traditional.pem", "plain.der", "encrypted.der", "named.p12"]
)
def test_a_file_s_only_key_is_for_the_label_of_its_name(folder, name):
    folder.add(signer=name)
    halves = [
        key("signer", RSA | {"class": "private-key"}, modulus="0x01"),
        key("verifier", RSA | {"class": "public-key"}, modulus="0x01"),
    ]
    folder.list_keys(*halves)

    assert folder.public_keys() == dict.fromkeys(["signer", "verifier"], public_key("rsa.pem"))


def test_a_stored_ciphertext_is_decrypted_by_a_key_that_keeps_production_s_attributes(folder):
    folder.add("store.jceks")
    folder.list_keys(key("aes", AES | {"key-length-bytes": 24}, extractable=False))
    encryptor = Cipher(algorithms.AES(Path("aes.secret").read_bytes()), modes.ECB()).encryptor()  # noqa: S305
    stored = encryptor.update(b"sixteen bytes!!!")

    with TemporaryHsm(twin=folder.path) as hsm:
        (handle,) = hsm.session.find({})
        assert hsm.session.decrypt(handle, MechanismType.AES_ECB, stored) == b"sixteen bytes!!!"
        assert hsm.session.attributes(handle)[Attribute.EXTRACTABLE] is False
        assert "keys of files are left out because no list has their label" in hsm.twin_summary


def test_without_a_list_the_files_name_the_keys(folder):
    folder.add("kinds-store.jceks")

    assert folder.public_keys().keys() == {"ed", "ed:Public", "aes", "des", "sha1", "sha256", "sha512"}


def test_jarsigner_signs_with_the_twin_s_chain_and_any_password(folder):
    folder.add("ca.pem", "rsa.pem", Signer="rsa.key")
    folder.list_keys(key("Signer", RSA, owner="app"))
    made = run(folder.home, ENVIRONMENT | PASSWORDS, "init", "--twin", folder.path)
    with zipfile.ZipFile("app.jar", "w") as jar:
        jar.writestr("a.txt", "a")

    store = f"-keystore {folder.home}/twin.p12 -storetype CloudHSM -storepass whatever".split()
    environment = ENVIRONMENT | QUICK_JVM | {"HSM_USER": "app"}
    signed = process(folder.home, environment, "jarsigner", *store, "app.jar", "Signer", cwd=Path.cwd())

    assert "twin.p12 in the home has certificates for 1 key" in made.stdout
    assert signed.returncode == 0, signed.stdout + signed.stderr
    with zipfile.ZipFile("app.jar") as jar:
        block = jar.read("META-INF/SIGNER.RSA")
    assert [certificate in block for certificate in der("rsa.pem", "ca.pem")] == [True, True]


def test_the_hsm_stores_the_certificates_for_pkcs11(folder):
    folder.add(signer="chain.pem")
    folder.list_keys(key("signer", RSA, id="0x07"))

    with TemporaryHsm(twin=folder.path) as hsm:
        stored = [(each.label, each.id, each.value) for each in hsm.session.certificates()]
        in_file = shell(f"openssl pkcs12 -in {hsm.home}/twin.p12 -nomacver -passin pass:")

    leaf, issuer = der("rsa.pem", "ca.pem")
    assert stored == [("signer", b"\x07", leaf), ("", b"", issuer)]
    assert Path("rsa.pem").read_text() in in_file


def test_an_hsm1_has_the_certificates_only_in_the_file(folder):
    folder.add(signer="chain.pem")

    plan = plan_of([folder.path], hsm_type="hsm1.medium")

    assert stored_certificates(plan.keys, plan.hsm_type) == []
    assert "only in twin.p12" in plan.notes[0]


def test_files_that_give_nothing_are_named(folder):
    folder.add("ca.pem", "rsa.csr")
    shell("openssl ecparam -name brainpoolP256r1 -genkey -noout -out odd.key", folder.path)
    folder.list_keys(key("odd", EC))

    notes = plan_of([folder.path]).notes

    assert [note.rpartition(": ")[2] for note in notes] == ["'rsa.csr'.", "'odd'.", "'ca.pem'."]


@pytest.mark.parametrize(
    ("script", "listed", "message"),
    [
        ("cp rsa.key $TO/a.key", EC, "is RSA 2048 with the exponent 65537, but 'a' is EC secp256r1 at .*keys.json"),
        ("cp rsa.key $TO/a.key", RSA | {"public-exponent": "0x03"}, "but 'a' is RSA 2048 with the exponent 3"),
        ("cp rsa.key $TO/a.key; openssl genrsa -out $TO/a.pem", RSA, "a.key is, but differs from it"),
        ("cat rsa.key ca.pem >$TO/a.pem", RSA, "certificate of 'a' in .* is for another key"),
        ("head -c 500 named.p12 >$TO/a.p12", RSA, "a.p12 cannot be imported: it was cut off"),
        ("head -n 5 rsa.key >$TO/a.key", RSA, "the file was cut off"),
        ("openssl pkcs8 -topk8 -in rsa.key -passout pass:unknown -out $TO/a.key", RSA, "Wrong password .* each line"),
    ],
)
def test_a_key_file_that_cannot_serve_its_key_is_refused(folder, script, listed, message):
    shell(f"TO={folder.path}; {script}")
    folder.list_keys(key("a", listed))

    with pytest.raises(HsmError, match=message):
        plan_of([folder.path])


def test_a_volume_is_refused_with_another_key_file(folder):
    folder.add(signer="rsa.key")
    make_ready(folder.home, [str(folder.path)])
    make_ready(folder.home, [str(folder.path)])
    shell("openssl genrsa -out signer.key", folder.path)

    with pytest.raises(HsmError, match="was created with --twin of content"):
        make_ready(folder.home, [str(folder.path)])


@pytest.mark.parametrize("name", ["store.jks", "store.jceks", "several.p12"])
def test_the_command_for_junit_reads_keystores_without_a_jvm(folder, tmp_path, name):
    shutil.copy(Path(runtime_builder.__file__).with_name("jpype.py.in"), tmp_path / "jpype.py")
    folder.add(name)
    environment = clean_environment(folder.home, PASSWORDS | {"PYTHONPATH": str(tmp_path)})

    command = [sys.executable, "-m", "bridge.cli", "temporary"]
    request = f"--twin {folder.path}\n"
    ran = subprocess.run(command, env=environment, input=request, capture_output=True, text=True, check=True)

    assert "has certificates for 2 keys" in ran.stderr, ran.stdout


def test_one_file_for_two_keys_with_its_label_is_noted(folder):
    folder.list_keys(key("signer", EC, reference=1), key("signer", EC, reference=2))
    shell("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out signer.key", folder.path)

    assert plan_of([folder.path]).notes == (
        "In the twin, different keys with one label all have the value of its file: 'signer'.",
    )


def test_public_keys_and_requests_in_der_are_left_out(folder):
    folder.list_keys(key("data"))
    shell("openssl req -newkey rsa:2048 -nodes -keyout ../k -subj /CN=k -outform DER -out request.der", folder.path)
    shell("openssl pkey -in ../k -pubout -outform DER -out public.der", folder.path)

    assert plan_of([folder.path]).notes == (
        "In the twin, files and folders that are no outputs are left out: 'public.der', 'request.der'.",
    )


def test_missing_password_of_a_key_is_named_among_several_for_files(folder, monkeypatch):
    options = "-storetype JKS -keystore own.jks -storepass of-the-file -keypass of-the-key"
    shell(f"keytool -genkeypair -alias signer -keyalg EC -dname CN=signer {options}", folder.path)
    monkeypatch.setenv("HSMBRIDGE_SOURCE_PASSWORD", "another\nof-the-file")

    with pytest.raises(HsmError, match="does not open its key 'signer'") as refusal:
        plan_of([folder.path])

    assert "terminal" not in refusal.value.message
