"""jarsigner with a key that needs approvals: it waits while approvers sign the token file in other terminals."""

import json
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import forking
import pytest
from conftest import log_in
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_der_public_key
from cryptography.x509 import Name, NameAttribute
from cryptography.x509.oid import NameOID
from engine.approvers import PASSWORD, approvers, key_of
from server.daemon import until

from bridge.engine import Attribute, MechanismType, Role
from bridge.engine.quorum import KeyQuorum
from bridge.jvm import find_jdk
from bridge.store import open_home
from tools.authority import Authority
from tools.conftest import STOREPASS
from tools.stock import Stock, stock_tools

NAMES = ("bob", "carol")
ALIAS = "release"
FILE = "approval.json"
STORE = ("-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", STOREPASS, "-certchain", "chain.crt")
SIGN_JAR = (*STORE, "-signedjar", "signed.jar", "app.jar", ALIAS)
FILE_OPTION = f"-J-Dhsmbridge.approval.file={FILE}"
SIGN_COMMAND = "openssl base64 -d -A | openssl pkeyutl -sign -inkey NAME.key -pkeyopt digest:sha256 | openssl base64 -A"


@pytest.fixture(scope="module")
def desk(pristine_home: Path, authority: Authority) -> Iterator[Stock]:
    """A folder with a jar, the certificate of a key that needs two approvals, and the approvers' keys."""
    with stock_tools(find_jdk(), pristine_home) as desk:
        hsm = open_home(desk.home)
        approvers(hsm, Role.CRYPTO_USER, *NAMES)
        session = log_in(hsm, "alice")
        common = {Attribute.LABEL: ALIAS, Attribute.TOKEN: True}
        templates = {**common, Attribute.MODULUS_BITS: 2048}, common
        public, _ = session.generate_key_pair(MechanismType.RSA_PKCS_KEY_PAIR_GEN, *templates, NAMES, KeyQuorum(2, 2))
        key = load_der_public_key(session.export(public))
        hsm.close()
        # The CA certifies the key itself: signing a request would need approvals.
        certificate = authority.certify(Name([NameAttribute(NameOID.COMMON_NAME, ALIAS)]), key)
        (desk.folder / "chain.crt").write_bytes(certificate + authority.certificate.read_bytes())
        for name in NAMES:
            encoded = key_of(name).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
            (desk.folder / f"{name}.key").write_bytes(encoded)
        desk.tools.make_jar()
        yield desk


def sign_as(desk: Stock, *names: str) -> None:
    """Add signatures to the token file as a person does: with the printed command, and a half-written file."""
    for name in names:
        token = json.loads((desk.folder / FILE).read_text())
        command = f"echo {token['token']} | {SIGN_COMMAND.replace('NAME', name)}"
        signature = subprocess.check_output(["sh", "-c", command], cwd=desk.folder, text=True)
        token["signatures"].append({"username": name, "role": "crypto-user", "signature": signature})
        text = json.dumps(token, indent=2)
        (desk.folder / FILE).write_text(text[: len(text) // 2])
        time.sleep(0.3)
        (desk.folder / FILE).write_text(text)


@contextmanager
def approving(desk: Stock, *names: str) -> Iterator[None]:
    """Sign in the background as soon as there is a new token."""
    file = desk.folder / FILE
    before = file.read_bytes() if file.exists() else b""

    def wait_and_sign() -> None:
        until(lambda: file.exists() and file.read_bytes() != before, "there is a new token", 50)
        assert file.stat().st_mode & 0o777 == 0o600
        sign_as(desk, *names)

    with ThreadPoolExecutor() as pool:
        signing = pool.submit(wait_and_sign)
        yield
        signing.result()


def jarsigner(desk: Stock, *options: str, code: int = 0) -> str:
    (desk.folder / "signed.jar").unlink(missing_ok=True)
    output = desk.tools.stock("jarsigner", *desk.class_path, *desk.registered, *options, *SIGN_JAR, code=code)
    assert (desk.folder / "signed.jar").exists() == (code == 0)
    return output


def test_jar_is_signed_after_enough_approvals(desk, authority):
    with approving(desk, *NAMES):
        output = jarsigner(desk, FILE_OPTION)
    (line,) = [line for line in output.splitlines() if line.startswith("hsmbridge: ")]
    token = json.loads((desk.folder / FILE).read_text())
    for text in (f'"{ALIAS}"', token["key_reference"], "2 approvals within ", token["token"], FILE, SIGN_COMMAND):
        assert text in line
    assert PASSWORD.decode() not in output
    assert "PRIVATE KEY" not in output
    trust = ("-keystore", str(authority.trust), "-storepass", STOREPASS)
    assert "jar verified." in desk.tools.stock("jarsigner", "-verify", "-strict", *trust, "signed.jar").splitlines()
    assert not list(desk.folder.glob(".approval-*"))

    # The variable names the file too, and a new token replaces the old one; here hosted, through an endpoint.
    remote = {"HSMBRIDGE_HOME": str(desk.folder / "nothing"), "HSMBRIDGE_ENDPOINT": f"unix:{desk.home}/engine.sock"}
    with approving(desk, *NAMES):
        assert "jar signed." in desk.tools.changed(**remote, HSMBRIDGE_APPROVAL_FILE=FILE).jarsigner(*SIGN_JAR)


def test_without_a_token_file_the_error_names_the_option(desk):
    output = jarsigner(desk, code=1)
    assert "Quorum approval is required for this operation" in output
    assert "-J-Dhsmbridge.approval.file=FILE, or HSMBRIDGE_APPROVAL_FILE" in output


def test_too_few_approvals_fail_when_the_token_expires(desk):
    hsm = open_home(desk.home)
    admin = log_in(hsm, "admin")
    admin.set_timeouts(generated=4)
    try:
        with approving(desk, "bob"):
            output = jarsigner(desk, FILE_OPTION, code=1)
    finally:
        admin.set_timeouts(generated=600)
        hsm.close()
    assert "Too few signatures came within the " in output
    assert "1 have signed, and 2 are needed" in output


SIGN = f"""
import sys
import jpype
from bridge.jvm import start
provider = start()
keys = jpype.JClass("java.security.KeyStore").getInstance("CloudHSM")
keys.load(None, None)
signature = jpype.JClass("java.security.Signature").getInstance("SHA256withRSA", provider)
for file in sys.argv[1:]:
    handler = jpype.JClass("io.hsmbridge.quorum.TokenFileHandler")(jpype.JClass("java.nio.file.Path").of(file))
    jpype.JClass("io.hsmbridge.quorum.QuorumApprovals").setHandler(provider, handler)
    try:
        signature.initSign(keys.getKey("{ALIAS}", None))
        signature.sign()
    except jpype.JException as error:
        print(error.getMessage())
"""


def test_file_that_is_not_a_token_is_not_overwritten(desk):
    contents = {"text": "precious", "json": '{"version": "1.0"}'}
    for name, content in contents.items():
        (desk.folder / name).write_text(content)
    (desk.folder / "link").symlink_to("text")
    files = [str(desk.folder / name) for name in (*contents, "link", "nowhere/token")]
    output = forking.run(["-c", SIGN, *files], desk.tools.environment).stdout.splitlines()
    for file, line in zip(files[:3], output, strict=False):
        assert f"The file {file} already exists and is not a token file" in line
    assert f"The token cannot be written to the folder {desk.folder}/nowhere" in output[3]
    assert {name: (desk.folder / name).read_text() for name in contents} == contents
    assert (desk.folder / "link").is_symlink()
