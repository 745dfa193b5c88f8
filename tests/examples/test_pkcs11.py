"""The examples for programs that load the PKCS#11 module, as their README has them."""

import getpass
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.pkcs11 import build
from support.docs.pages import block
from support.examples.findings import objections
from support.examples.terminal import Terminal, terminal_for
from support.needs import needs

NGINX = "nginx -p . -c \"$PWD/nginx.conf\" -g 'daemon off; worker_processes 2; pid pid; error_log stderr notice;'"
WITHOUT_SYSTEM_FOLDERS = """
access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
"""


@pytest.fixture
def terminal(pristine_home: Path, tmp_path: Path) -> Iterator[Terminal]:
    build.build()
    with terminal_for(pristine_home, tmp_path, "pkcs11") as opened:
        opened.types(block("pkcs11-module").text)
        yield opened


@needs("cmake")
def test_the_c_example_signs(terminal):
    block("pkcs11-c-output").assert_shows(terminal.types(block("pkcs11-c").text))
    assert objections(terminal.home) == {}


@needs("go")
def test_the_go_example_issues_a_certificate(terminal):
    block("pkcs11-go-output").assert_shows(terminal.types(block("pkcs11-go").text))
    assert objections(terminal.home) == {}


def test_the_python_example_signs(terminal):
    block("pkcs11-python-output").assert_shows(terminal.types(block("pkcs11-python").text))
    assert objections(terminal.home) == {}


@needs("ssh-keygen")
def test_ssh_gets_the_key(terminal, tmp_path):
    """There is no SSH server, so ``ssh -G`` only reads its options. In pkcs11/test_tools.py, OpenSSH signs."""
    askpass = tmp_path / "askpass"
    askpass.write_text('#!/bin/sh\necho "$HSM_USER:$HSM_PASSWORD"\n')
    askpass.chmod(0o700)
    terminal.types(f"export SSH_ASKPASS={askpass} SSH_ASKPASS_REQUIRE=force")

    keys = terminal.types(block("ssh-key").text)
    options = terminal.types("ssh -G -F none " + block("ssh-login").text.removeprefix("ssh "))

    block("ssh-key-output").assert_shows(keys)
    assert f"pkcs11provider {terminal.environment['PKCS11_MODULE']}\n" in options


@needs("curl", "libp11", "nginx")
def test_nginx_serves_tls_with_a_key_in_the_hsm(terminal):
    terminal.types(block("nginx-key").text)

    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    settings = block("nginx-configuration").text.replace("443", f"127.0.0.1:{port}").replace("OWNER", getpass.getuser())
    (terminal.folder / "nginx.conf").write_text(settings.replace("http {", "http {" + WITHOUT_SYSTEM_FOLDERS))

    with terminal.serves(NGINX, "start worker process"):
        terminal.types("unset OPENSSL_CONF")
        for _ in range(4):  # both workers
            assert terminal.types(f"curl -sS -4 --cacert server.crt https://localhost:{port}/") == "hello"
