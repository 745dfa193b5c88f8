"""Tools that nobody here wrote, with the module."""

from __future__ import annotations

import getpass
import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest
from cli import command
from conftest import PASSWORDS, log_in
from server.daemon import until

from bridge.engine import Attribute, MechanismType, Role
from bridge.engine.curves import curve_named
from bridge.jvm import find_jdk
from bridge.store import open_home
from pkcs11 import debian13
from pkcs11.conftest import PIN, Module

STANDARD = ("env", "HSMBRIDGE_PKCS11=standard")
KEY = "pkcs11:object=tools;type=private"


def needs(*programs: str) -> pytest.MarkDecorator:
    missing = [program for program in programs if shutil.which(program) is None]
    return pytest.mark.skipif(bool(missing), reason=f"not installed, and only users of it need it: {missing}")


@pytest.fixture(scope="module", autouse=True)
def _key(module: Module) -> None:
    """A key pair for all tools."""
    hsm = open_home(module.daemon.home)
    given = {Attribute.TOKEN: True, Attribute.LABEL: "tools", Attribute.ID: b"\7"}
    curve = {Attribute.EC_PARAMS: curve_named("secp256r1").params}
    log_in(hsm, "alice").generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {**curve, **given}, given)
    hsm.close()


def configuration(module: Module, folder: Path, *kind: str) -> Path:
    """Write the openssl.cnf that the command prints."""
    file = folder / "openssl.cnf"
    file.write_text(command.run(module.daemon.home, {}, "pkcs11", "--openssl", *kind).stdout)
    return file


def is_request(file: Path) -> bool:
    """Return whether this machine's own OpenSSL takes the signature of a certificate request."""
    return subprocess.run(["openssl", "req", "-in", file, "-verify", "-noout"], capture_output=True).returncode == 0


@needs("pkcs11-tool")
def test_pkcs11_tool(module: Module) -> None:
    said = module.run(*STANDARD, "pkcs11-tool", "--module", module.path, "--login", "--pin", PIN, "--test")
    assert said.endswith("No errors\n")


@needs("p11tool")
def test_p11tool(module: Module) -> None:
    said = module.run(
        "env", f"GNUTLS_PIN={PIN}", "p11tool", "--provider", module.path, "--login", "--list-all", "pkcs11:"
    )
    assert "Label: tools" in said


@needs("certutil", "modutil")
def test_nss(module: Module, tmp_path: Path) -> None:
    (tmp_path / "pin").write_text(PIN)
    (tmp_path / "noise").write_bytes(os.urandom(32))
    at = ("-d", f"sql:{tmp_path}")
    module.run("certutil", "-N", *at, "--empty-password")
    module.run("modutil", "-dbdir", at[1], "-add", "hsm", "-libfile", module.path, "-force")
    token = (*at, "-h", "hsm1", "-f", tmp_path / "pin")
    new = (
        "-S",
        "-x",
        "-s",
        "CN=nss",
        "-n",
        "nss",
        "-t",
        "u,u,u",
        "-k",
        "ec",
        "-q",
        "secp256r1",
        "-z",
        tmp_path / "noise",
    )
    module.run(*STANDARD, "certutil", *new, *token)
    assert "hsm1:nss" in module.run(*STANDARD, "certutil", "-L", *token)


def test_sun_pkcs11(module: Module, tmp_path: Path) -> None:
    # The keystore loads no keys that share a label, as those of other tests do.
    hsm = open_home(module.daemon.home)
    log_in(hsm, "admin").create_user(Role.CRYPTO_USER, "duke", PASSWORDS["alice"])
    hsm.close()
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


ENGINE = next(Path("/usr/lib").glob("*/engines-3/pkcs11.so"), None)
needs_engine = pytest.mark.skipif(ENGINE is None, reason="the engine of libp11 is not installed")


@needs_engine
def test_the_engine_of_openssl(module: Module, tmp_path: Path) -> None:
    variables = ("env", f"OPENSSL_CONF={configuration(module, tmp_path)}", f"CLOUDHSM_PIN={PIN}")
    request = ("req", "-engine", "pkcs11", "-keyform", "engine", "-key", KEY, "-new", "-subj", "/CN=engine")
    module.run(*variables, "openssl", *request, "-out", tmp_path / "csr")
    assert is_request(tmp_path / "csr")


@pytest.mark.skipif(not Path("/usr/share/keyrings/debian-archive-keyring.gpg").exists(), reason="this is no Debian")
def test_the_provider_of_openssl_takes_a_file_for_the_key(module: Module, tmp_path: Path) -> None:
    openssl = debian13.install(tmp_path / "debian")
    user, _, password = PIN.partition(":")
    hsm = partial(command.run, module.daemon.home, {"HSM_USER": user, "HSM_PASSWORD": password}, "key")
    variables = (f"OPENSSL_CONF={configuration(module, tmp_path, 'provider')}", f"CLOUDHSM_PIN={PIN}")
    key, made = tmp_path / "key.pem", tmp_path / "made"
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


@needs("ssh-agent")
def test_ssh(module: Module, tmp_path: Path) -> None:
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
    said = module.run(*ask, "ssh-agent", "-P", f"{module.path.parent}/*", "sh", "-ec", script)
    assert 'Good "file" signature for me' in said


NGINX = """\
daemon off; worker_processes 2; pid pid; error_log stderr; user {user};
env HSMBRIDGE_HOME; env CLOUDHSM_PIN; env OPENSSL_CONF;
events {{}}
http {{
  access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
  server {{
    listen 127.0.0.1:{port} ssl;
    ssl_certificate {folder}/crt;
    ssl_certificate_key "engine:pkcs11:{key}";
    location / {{ return 200 "hello"; }}
  }}
}}
"""


@contextmanager
def nginx(module: Module, folder: Path, port: int, **variables: str) -> Iterator[None]:
    """Run a server whose key is in the HSM."""
    (folder / "nginx.conf").write_text(NGINX.format(user=getpass.getuser(), port=port, folder=folder, key=KEY))
    program = ["nginx", "-p", folder, "-c", folder / "nginx.conf"]
    with subprocess.Popen(program, env={**module.environment, **variables}) as server:
        try:
            until(lambda: server.poll() is not None or (folder / "pid").exists(), "it serves")
            yield
        finally:
            server.terminate()


@needs_engine
@needs("curl", "nginx")
def test_nginx(module: Module, tmp_path: Path) -> None:
    variables = {"OPENSSL_CONF": str(configuration(module, tmp_path)), "CLOUDHSM_PIN": PIN}
    request = ("req", "-engine", "pkcs11", "-keyform", "engine", "-key", KEY, "-x509", "-subj", "/CN=localhost")
    module.run(
        "env", *(f"{name}={value}" for name, value in variables.items()), "openssl", *request, "-out", tmp_path / "crt"
    )
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with nginx(module, tmp_path, port, **variables):
        ask = ("curl", "--silent", "--cacert", tmp_path / "crt", "--resolve", f"localhost:{port}:127.0.0.1")
        for _ in range(4):  # both workers
            assert module.run(*ask, f"https://localhost:{port}/") == "hello"
