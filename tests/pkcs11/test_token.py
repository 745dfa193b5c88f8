"""What clients cache about the slot and the token of a cluster with two HSMs."""

import re
from collections.abc import Iterator
from contextlib import closing
from ctypes import addressof, create_string_buffer
from pathlib import Path

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.pkcs11 import build
from support.cli import command
from support.engine.samples import new_pair
from support.needs import needs
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import PIN, Module
from support.server.daemon import running
from support.users import log_in

pytestmark = pytest.mark.programs


@pytest.fixture
def module(pristine_home: Path) -> Iterator[Module]:
    """The module, and a daemon for two HSMs with a key pair."""
    with running(pristine_home) as daemon:
        with closing(Cluster(daemon.home)) as cluster:
            hsm_lifecycle.add(cluster)
            new_pair(log_in(cluster, "alice"), TOKEN=True, LABEL="signer", ID=b"\7")
        yield Module(build.build(), daemon)


def replace_first_hsm(module: Module) -> None:
    with closing(Cluster(module.daemon.home)) as cluster:
        hsm_lifecycle.renew(cluster, "0")


def description(program: Program) -> tuple[bytes, ...]:
    """Return the library's, the slot's and the token's structure, and the lists of slots and mechanisms."""

    def structure(function: str, *arguments: int) -> bytes:
        result = create_string_buffer(256)
        assert program.code(function, *arguments, addressof(result)) == 0
        return result.raw

    def numbers(function: str, argument: int) -> bytes:
        count = create_string_buffer(8)
        result = create_string_buffer(4096)
        assert program.code(function, argument, 0, addressof(count)) == 0
        assert program.code(function, argument, addressof(result), addressof(count)) == 0
        return result.raw

    return (
        structure("C_GetInfo"),
        structure("C_GetSlotInfo", program.slot),
        structure("C_GetTokenInfo", program.slot),
        numbers("C_GetSlotList", 1),
        numbers("C_GetMechanismList", program.slot),
    )


def test_a_program_always_gets_the_same_description(module, program):
    seen = {description(program), description(program)}

    replace_first_hsm(module)
    seen |= {description(program), description(program)}

    module.daemon.kill_and_start()
    seen |= {description(program), description(program)}

    assert len(seen) == 1


def p11tool(module: Module, *arguments: str) -> str:
    return module.run("env", f"GNUTLS_PIN={PIN}", "p11tool", "--provider", module.path, "--login", *arguments)


def printed_uri(module: Module) -> str:
    (uri,) = re.findall(r"URL: (\S+;serial=\S+)", p11tool(module, "--list-privkeys", "pkcs11:"))
    return uri


@needs("p11tool")
def test_gnutls_signs_with_the_uri_that_p11tool_has_printed(module):
    uri = printed_uri(module)
    for _ in range(3):
        assert "Verifying against public key in the token... ok" in p11tool(module, "--test-sign", uri)

    replace_first_hsm(module)
    assert "Verifying against public key in the token... ok" in p11tool(module, "--test-sign", uri)


@needs("p11tool", "libp11")
def test_libp11_signs_with_that_uri_after_the_first_hsm_is_gone(module, tmp_path):
    uri = printed_uri(module)
    replace_first_hsm(module)
    settings = tmp_path / "openssl.cnf"
    settings.write_text(command.run(module.daemon.home, {}, "pkcs11", "--openssl", "engine").stdout)

    openssl = ("env", f"OPENSSL_CONF={settings}", f"CLOUDHSM_PIN={PIN}", "openssl")
    key = ("-engine", "pkcs11", "-keyform", "engine", "-key", uri)
    assert "BEGIN CERTIFICATE REQUEST" in module.run(*openssl, "req", *key, "-new", "-subj", "/CN=signer")
