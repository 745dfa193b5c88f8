"""The module with other people's tools."""

import os
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest

from bridge.engine import Attribute, Role
from bridge.engine.findings.observations import FAILED
from bridge.jvm import find_jdk
from bridge.production.report import report_of
from bridge.store import open_home
from bridge.store.home.stored_counts import clear_uses, read_uses
from pkcs11 import debian13
from support.cli import command
from support.docs.messages import quoted
from support.docs.pages import block
from support.engine.samples import new_pair
from support.needs import needs
from support.pkcs11.module import PIN, PROGRAMS, Module
from support.server.daemon import admin_session
from support.users import PASSWORDS, log_in

pytestmark = pytest.mark.programs

STANDARD = ("env", "HSMBRIDGE_PKCS11=standard")
KEY = "pkcs11:object=tools;type=private"


@pytest.fixture(scope="module", autouse=True)
def _key(module: Module) -> None:
    """A key pair for all tools."""
    with closing(open_home(module.daemon.home)) as hsm:
        new_pair(log_in(hsm, "alice"), TOKEN=True, LABEL="tools", ID=b"\7")


@pytest.fixture(autouse=True)
def _no_failures(module: Module) -> Iterator[None]:
    """What a tool meets on its way to success must not be listed as a failure."""
    clear_uses(module.daemon.home)
    yield
    assert [use.detail for use in read_uses(module.daemon.home) if use.name == FAILED] == []


def configuration(module: Module, folder: Path, *kind: str) -> Path:
    """Write the openssl.cnf that the command prints."""
    file = folder / "openssl.cnf"
    file.write_text(command.run(module.daemon.home, {}, "pkcs11", "--openssl", *kind).stdout)
    return file


def is_request(file: Path) -> bool:
    """Return whether this machine's own OpenSSL accepts the signature of a certificate request."""
    return subprocess.run(["openssl", "req", "-in", file, "-verify", "-noout"], capture_output=True).returncode == 0


@needs("pkcs11-tool")
def test_pkcs11_tool_passes_its_self_test(module):
    output = module.run(*STANDARD, "pkcs11-tool", "--module", module.path, "--login", "--pin", PIN, "--test")
    assert output.endswith("No errors\n")


@needs("pkcs11-tool")
def test_the_log_says_why_pkcs11_tool_cannot_generate_a_key(module):
    tool = ("env", "HSMBRIDGE_PKCS11_LOG=stderr", "pkcs11-tool", "--module", module.path, "--login", "--pin", PIN)

    output = module.run(*tool, "--keypairgen", "--key-type", "EC:secp256r1", "--label", "opensc", code=1)

    quoted("CKR_ATTRIBUTE_VALUE_INVALID").assert_in(output)
    assert "PRIVATE is true on all keys: leave it out. HSMBRIDGE_PKCS11=standard allows it." in output


@needs("p11tool")
def test_p11tool_lists_keys(module):
    output = module.run(
        "env", f"GNUTLS_PIN={PIN}", "p11tool", "--provider", module.path, "--login", "--list-all", "pkcs11:"
    )
    assert "Label: tools" in output


@needs("certutil", "modutil")
def test_nss_creates_a_certificate(module, tmp_path):
    (tmp_path / "pin").write_text(PIN)
    (tmp_path / "noise").write_bytes(os.urandom(32))
    at = ("-d", f"sql:{tmp_path}")
    module.run("certutil", "-N", *at, "--empty-password")
    module.run("modutil", "-dbdir", at[1], "-add", "hsm", "-libfile", module.path, "-force")
    token = (*at, "-h", "hsm1", "-f", tmp_path / "pin")
    new = [*shlex.split("-S -x -s CN=nss -n nss -t u,u,u -k ec -q secp256r1 -z"), tmp_path / "noise"]
    module.run(*STANDARD, "certutil", *new, *token)
    assert "hsm1:nss" in module.run(*STANDARD, "certutil", "-L", *token)


def test_keytool_signs_through_sun_pkcs11(module, tmp_path):
    # The keystore loads no keys that share a label, as those of other tests do.
    with admin_session(module.daemon.home) as admin:
        admin.create_user(Role.CRYPTO_USER, "duke", PASSWORDS["alice"])
    pin = PIN.replace("alice:", "duke:", 1)
    settings = tmp_path / "hsm.cfg"
    settings.write_text(
        f"name = hsm\nlibrary = {module.path}\nslotListIndex = 0\nattributes(generate, *, *) = {{ CKA_TOKEN = true }}\n"
    )
    keytool = (*STANDARD, find_jdk() / "bin/keytool", "-keystore", "NONE", "-storetype", "PKCS11", "-storepass", pin)
    provider = ("-v", "-providerClass", "sun.security.pkcs11.SunPKCS11", "-providerArg", settings)
    new = ("-genkeypair", "-alias", "sun", "-keyalg", "EC", "-groupname", "secp256r1", "-dname", "CN=sun")
    module.run(*keytool, *provider, *new)
    module.run(*keytool, *provider, "-certreq", "-alias", "sun", "-file", tmp_path / "csr")
    assert is_request(tmp_path / "csr")


def test_sun_pkcs11_may_cancel_a_signature(module, tmp_path):
    settings = tmp_path / "hsm.cfg"
    settings.write_text(
        f"name = hsm\nlibrary = {module.path}\nattributes(generate, CKO_PRIVATE_KEY, *) = {{ CKA_SIGN = true }}\n"
    )
    with admin_session(module.daemon.home) as admin:
        admin.create_user(Role.CRYPTO_USER, "twice", PASSWORDS["alice"])
    module.run(find_jdk() / "bin/java", PROGRAMS / "InitTwice.java", settings, PIN.replace("alice:", "twice:", 1))

    report = report_of(read_uses(module.daemon.home))
    assert "final-without-update" in [note["row"] for note in report["notes"]]
    assert report["verdict"] == "passes"


@needs("libp11")
def test_openssl_signs_through_the_engine(module, tmp_path):
    variables = ("env", f"OPENSSL_CONF={configuration(module, tmp_path)}", f"CLOUDHSM_PIN={PIN}")
    request = ("req", "-engine", "pkcs11", "-keyform", "engine", "-key", KEY, "-new", "-subj", "/CN=engine")
    module.run(*variables, "openssl", *request, "-out", tmp_path / "csr")
    assert is_request(tmp_path / "csr")


@pytest.fixture(scope="module")
def openssl(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An OpenSSL that has pkcs11-provider."""
    return debian13.install(tmp_path_factory.mktemp("debian"))


@needs("debian")
def test_the_manuals_commands_for_the_provider_sign_a_request(module, openssl, tmp_path):
    path = f"PATH={openssl.parent}:{Path(sys.executable).parent}:{os.environ['PATH']}"
    login = [f"{name}={value}" for name, value in command.ALICE.items()]
    commands = block("openssl-provider").text.replace("attr.label=gateway", "attr.label=tools")

    module.run("env", "-C", tmp_path, path, *login, "sh", "-ec", commands)

    assert "verify OK" in module.run("openssl", "req", "-in", tmp_path / "gateway.csr", "-verify", "-noout")


@needs("debian")
def test_openssl_signs_through_the_provider_with_a_reference_file(module, openssl, tmp_path):
    user, _, password = PIN.partition(":")
    hsm = partial(command.run, module.daemon.home, {"HSM_USER": user, "HSM_PASSWORD": password}, "key")
    variables = (f"OPENSSL_CONF={configuration(module, tmp_path, 'provider')}", f"CLOUDHSM_PIN={PIN}")
    key = tmp_path / "key.pem"
    made = tmp_path / "made"
    for label, kind, encoding, env in (
        ("p521", "ec --curve secp521r1", "pkcs11-provider-pem", ("env",)),
        ("rsa", "rsa --modulus-size-bits 2048 --public-exponent 65537", "cloudhsm-reference-pem", ("env",)),
        ("ed25519", "ec --curve ed25519", "cloudhsm-reference-pem", STANDARD),
    ):
        labels = ("--public-label", label, "--private-label", label, "--private-attributes", "sign=true")
        command.answer(hsm("generate-asymmetric-pair", *kind.split(), *labels))
        filter_ = ("--filter", f"attr.label={label}", "attr.class=private-key")
        command.answer(hsm("generate-file", "--encoding", encoding, "--path", key, *filter_))
        request = (*env, *variables, openssl, "req", "-key", key, "-subj", "/CN=provider", "-out", made)
        module.run(*request, "-new")
        assert "verify OK" in module.run("sh", "-c", f"openssl req -in {made} -verify -noout 2>&1")
        module.run(*request, "-x509")
        module.run("openssl", "verify", "-check_ss_sig", "-CAfile", made, made)


@needs("ssh-add", "ssh-agent", "ssh-keygen")
def test_ssh_agent_signs(module, tmp_path):
    (tmp_path / "pin").write_text(f"#!/bin/sh\necho '{PIN}'\n")
    (tmp_path / "pin").chmod(0o700)
    (tmp_path / "data").write_text("data")
    script = f"""
    ssh-add -s {module.path}
    ssh-add -L | grep ' tools$' >key.pub
    ssh-keygen -Y sign -f key.pub -n file data
    echo "me $(cat key.pub)" >allowed
    ssh-keygen -Y verify -f allowed -I me -n file -s data.sig <data
    """
    ask = ("env", "-C", tmp_path, f"SSH_ASKPASS={tmp_path}/pin", "SSH_ASKPASS_REQUIRE=force")
    output = module.run(*ask, "ssh-agent", "-P", f"{module.path.parent}/*", "sh", "-ec", script)
    assert 'Good "file" signature for me' in output


@needs("pkcs11-tool")
def test_a_refusal_names_pkcs11_tool_and_has_the_remedy_for_pkcs11(module, tmp_path):
    with closing(open_home(module.daemon.home)) as hsm:
        session = log_in(hsm, "alice")
        _, private = new_pair(session, TOKEN=True, LABEL="no signer", ID=b"\x09")
        session.set_attributes(private, {Attribute.SIGN: False})
    (tmp_path / "data").write_text("data")
    tool = ("pkcs11-tool", "--module", module.path, "--login", "--pin", PIN)

    module.run(*tool, "--sign", "--id", "09", "-m", "ECDSA-SHA256", "-i", tmp_path / "data", code=1)

    (finding,) = report_of(read_uses(module.daemon.home))["refused"]
    assert finding["places"] == ["a PKCS#11 call in pkcs11-tool"]
    assert finding["details"] == ["its attribute SIGN is false"]
    assert "`CKA_…`" in finding["remedy"]
    assert "SunPKCS11" not in finding["remedy"]
