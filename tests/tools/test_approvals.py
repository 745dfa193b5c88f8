"""jarsigner with a key that needs approvals: it waits while approvers sign the token file in other terminals."""

from __future__ import annotations

import base64
import json
import stat
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import forking
import pytest
from conftest import log_in
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_der_public_key
from cryptography.x509 import Name, NameAttribute
from cryptography.x509.oid import NameOID
from engine.approvers import PASSWORD, approvers, key_of

from bridge.engine import Attribute, MechanismType, Role
from bridge.engine.attributes import Attributes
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
PATIENCE = 50.0
"""Seconds that an approver waits for a token."""


@dataclass(frozen=True)
class Desk:
    """A folder with a jar and the certificate of a key that needs two approvals, and jarsigner."""

    stock: Stock

    @property
    def folder(self) -> Path:
        """Where the tools run."""
        return self.stock.folder

    @property
    def file(self) -> Path:
        """Where the token is written to."""
        return self.folder / FILE

    def jarsigner(self, *arguments: str, code: int = 0, **variables: str) -> str:
        """Run the JDK's own jarsigner, with more variables in the environment."""
        own = (*self.stock.class_path, *self.stock.registered)
        return self.stock.tools.changed(**variables).stock("jarsigner", *own, *arguments, code=code)

    def openssl(self, *arguments: str, data: bytes | None = None) -> bytes:
        """Run openssl in the folder."""
        ran = subprocess.run(["openssl", *arguments], cwd=self.folder, input=data, capture_output=True, check=True)
        return ran.stdout


@pytest.fixture(scope="module")
def served(pristine_home: Path, authority: Authority) -> Iterator[Desk]:
    """The desk of all tests of this file."""
    with stock_tools(find_jdk(), pristine_home) as stock:
        desk = Desk(stock)
        hsm = open_home(stock.home)
        approvers(hsm, Role.CRYPTO_USER, *NAMES)
        session = log_in(hsm, "alice")
        common: Attributes = {Attribute.LABEL: ALIAS, Attribute.TOKEN: True}
        bits: Attributes = {Attribute.MODULUS_BITS: 2048}
        public, _ = session.generate_key_pair(
            MechanismType.RSA_PKCS_KEY_PAIR_GEN, {**common, **bits}, common, NAMES, KeyQuorum(2, 2)
        )
        key = load_der_public_key(session.export(public))
        hsm.close()
        assert isinstance(key, RSAPublicKey)
        # The CA certifies the key itself: nobody signs a request without approvals.
        certificate = authority.certify(Name([NameAttribute(NameOID.COMMON_NAME, ALIAS)]), key)
        (desk.folder / "chain.crt").write_bytes(certificate + authority.certificate.read_bytes())
        for name in NAMES:
            encoded = key_of(name).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
            (desk.folder / f"{name}.key").write_bytes(encoded)
        stock.tools.make_jar()
        yield desk


@pytest.fixture
def desk(served: Desk) -> Desk:
    """The desk without a token file."""
    served.file.unlink(missing_ok=True)
    return served


def verify(desk: Desk, authority: Authority, jar: str) -> None:
    """Verify a jar with a plain JDK that knows nothing but the CA."""
    trust = ("-keystore", str(authority.trust), "-storepass", STOREPASS)
    assert "jar verified." in desk.stock.tools.stock("jarsigner", "-verify", "-strict", *trust, jar).splitlines()


def signature_of(desk: Desk, name: str, token: str) -> str:
    """Sign a token as the line on standard error says."""
    signing = ("pkeyutl", "-sign", "-inkey", f"{name}.key", "-pkeyopt", "digest:sha256")
    signed = desk.openssl(*signing, data=base64.b64decode(token))
    return base64.b64encode(signed).decode()


def edited(desk: Desk, change: Callable[[dict[str, Any]], None]) -> None:
    """Edit the token file as a person does, with a moment in which it is half written."""
    token = json.loads(desk.file.read_text())
    change(token)
    text = json.dumps(token, indent=2)
    desk.file.write_text(text[: len(text) // 2])
    time.sleep(0.3)
    desk.file.write_text(text)


def sign_as(desk: Desk, name: str) -> None:
    """Add an approver's signature to the token file."""

    def add(token: dict[str, Any]) -> None:
        entry = {"username": name, "role": "crypto-user"}
        token["signatures"].append({**entry, "signature": signature_of(desk, name, token["token"])})

    edited(desk, add)


@contextmanager
def meanwhile(desk: Desk, work: Callable[[], None]) -> Iterator[None]:
    """Do something as soon as there is a token that is not the one of before."""
    before = desk.file.read_bytes() if desk.file.exists() else b""
    failures: list[BaseException] = []

    def wait_and_work() -> None:
        try:
            end = time.monotonic() + PATIENCE
            while not desk.file.exists() or desk.file.read_bytes() == before:
                assert time.monotonic() < end, "no token"
                time.sleep(0.05)
            work()
        except BaseException as failure:
            failures.append(failure)

    thread = threading.Thread(target=wait_and_work)
    thread.start()
    yield
    thread.join()
    assert failures == []


def option(desk: Desk) -> str:
    """Return the option that names the file."""
    return f"-J-Dhsmbridge.approval.file={desk.file}"


def test_a_jar_is_signed_when_enough_have_signed(desk: Desk, authority: Authority) -> None:
    """An option names the file, or the environment; the token of the second jar replaces that of the first."""
    modes: list[int] = []

    def approve() -> None:
        modes.append(stat.S_IMODE(desk.file.stat().st_mode))
        for name in NAMES:
            sign_as(desk, name)

    jars = {"first.jar": ((option(desk),), {}), "second.jar": ((), {"HSMBRIDGE_APPROVAL_FILE": str(desk.file)})}
    for jar, (options, variables) in jars.items():
        with meanwhile(desk, approve):
            said = desk.jarsigner(*options, *STORE, "-signedjar", jar, "app.jar", ALIAS, **variables)
        assert "jar signed." in said.splitlines()
        (line,) = [line for line in said.splitlines() if line.startswith("hsmbridge: ")]
        token = json.loads(desk.file.read_text())
        for text in (f'"{ALIAS}"', token["key_reference"], "2 approvals within ", token["token"], str(desk.file)):
            assert text in line
        assert "openssl pkeyutl -sign -inkey NAME.key -pkeyopt digest:sha256" in line
        assert PASSWORD.decode() not in said
        assert "PRIVATE KEY" not in said
    verify(desk, authority, "second.jar")
    assert modes == [0o600] * 2
    assert not list(desk.folder.glob(".approval-*"))


def test_hsmbridge_jarsigner_gets_approvals_through_an_endpoint(desk: Desk) -> None:
    tools = desk.stock.tools.changed(
        HSMBRIDGE_HOME=str(desk.folder / "nothing"), HSMBRIDGE_ENDPOINT=f"unix:{desk.stock.home / 'engine.sock'}"
    )

    def approve() -> None:
        for name in NAMES:
            sign_as(desk, name)

    with meanwhile(desk, approve):
        assert "jar signed." in tools.jarsigner(option(desk), *STORE, "-signedjar", "far.jar", "app.jar", ALIAS)


def test_the_command_of_the_line_makes_a_signature(desk: Desk) -> None:
    token = base64.b64encode(bytes(range(32))).decode()
    command = (
        f"echo {token} | openssl base64 -d -A | openssl pkeyutl -sign -inkey bob.key -pkeyopt digest:sha256"
        " | openssl base64 -A"
    )
    ran = subprocess.run(["sh", "-c", command], cwd=desk.folder, capture_output=True, text=True, check=True)
    assert ran.stdout == signature_of(desk, "bob", token)


def signing(desk: Desk, *options: str) -> str:
    """Let jarsigner fail, and return what it says."""
    said = desk.jarsigner(*options, *STORE, "-signedjar", "no.jar", "app.jar", ALIAS, code=1)
    assert not (desk.folder / "no.jar").exists()
    return said


def test_without_a_file_it_says_what_to_do(desk: Desk) -> None:
    said = signing(desk)
    assert "Quorum approval is required for this operation" in said
    assert "-J-Dhsmbridge.approval.file=FILE, or HSMBRIDGE_APPROVAL_FILE" in said


def test_too_few_until_the_token_expires(desk: Desk) -> None:
    hsm = open_home(desk.stock.home)
    admin = log_in(hsm, "admin")
    admin.set_timeouts(generated=4)
    try:
        with meanwhile(desk, lambda: sign_as(desk, "bob")):
            said = signing(desk, option(desk))
    finally:
        admin.set_timeouts(generated=600)
        hsm.close()
    assert "Too few signatures came within the " in said
    assert "1 have signed, and 2 are needed" in said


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


def test_a_file_that_is_no_tokens_is_left_alone(desk: Desk) -> None:
    contents = {"text": "precious", "json": '{"version": "1.0"}'}
    for name, content in contents.items():
        (desk.folder / name).write_text(content)
    (desk.folder / "link").symlink_to("text")
    files = [str(desk.folder / name) for name in (*contents, "link", "nowhere/token")]
    said = forking.run(["-c", SIGN, *files], desk.stock.tools.environment).stdout.splitlines()
    for file, line in zip(files[:3], said, strict=False):
        assert f"The file {file} already exists and is not a token file" in line
    assert f"The token cannot be written to the folder {desk.folder}/nowhere" in said[3]
    assert {name: (desk.folder / name).read_text() for name in contents} == contents
    assert (desk.folder / "link").is_symlink()
