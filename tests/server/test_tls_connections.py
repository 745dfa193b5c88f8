"""A real daemon over TLS: valid clients, trust anchors, enforcement, and peers that send garbage or nothing."""

import json
import random
import shutil
import socket
import struct
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest

from bridge.contract.release import PROTOCOL
from bridge.engine import ReturnCode, Role
from bridge.engine.model.settings import MtlsEnforcement
from bridge.server.client import connect
from server.calls import AES, PAIR, M
from server.signer import undisturbed_signer
from support.engine.samples import refused
from support.server.daemon import admin_session
from support.server.door import Door, context_in, listening, make_certificate
from support.server.peer import Peer, frame
from support.users import PASSWORDS
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module")
def door(pristine_home: Path) -> Iterator[Door]:
    """No time-out frees this daemon if it waits for a client."""
    with listening(pristine_home, "--timeout", "3600") as one:
        yield one


@pytest.fixture(scope="module")
def known(door: Door) -> Path:
    """The files of a valid client."""
    return door.client("known")


def test_a_certificate_admits_a_client_but_is_not_a_login(door, known):
    with door.connect(context_in(known)) as peer:
        assert peer.socket.version() == "TLSv1.3"
        with refused(ReturnCode.USER_NOT_LOGGED_IN):
            peer.call("generateKey", M.AES_KEY_GEN, AES)
        peer.call("login", "alice", PASSWORDS["alice"])
        assert len(peer.call("random", 1_000_000)) == 1_000_000


def test_openssl_connects_with_a_clients_files(door, known):
    command = ["openssl", "s_client", "-connect", "{}:{}".format(*door.address), "-CAfile", known / "ca.crt", "-quiet"]
    command += ["-verify_return_error", "-verify_ip", "127.0.0.1"]
    request = frame(1, "hello", [0], {})
    own = ["-cert", known / "client.crt", "-key", known / "client.key"]
    assert b"of another release" in subprocess.run([*command, *own], input=request, capture_output=True).stdout
    assert b"certificate required" in subprocess.run(command, input=request, capture_output=True).stderr


def test_trust_anchors_apply_from_the_next_handshake(door, known, tmp_path):
    authority = make_certificate(tmp_path / "authority")
    certificate, key = make_certificate(tmp_path / "client", authority)
    shutil.copy(known / "ca.crt", certificate.parent)
    key.chmod(0o600)
    with admin_session(door.daemon.home) as admin:
        reference = admin.register_trust_anchor(authority[0].read_bytes()).reference
        for folder in (certificate.parent, known):
            door.session(folder).close()
        admin.deregister_trust_anchor(reference)
    with refused(ReturnCode.DEVICE_REMOVED, "trust anchors"):
        door.session(certificate.parent)


def test_enforcement_shuts_out_clients_without_a_certificate(door, known):
    alice = (Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    unix = f"unix:{door.daemon.socket}"
    admin = door.session(known)
    over_tls = door.session(known)
    before = connect(unix)
    user = connect(unix)
    sessions = (admin, over_tls, before, user)

    for session in (admin, before):
        session.login(Role.ADMIN, "admin", PASSWORDS["admin"])
    with refused(ReturnCode.ACTION_PROHIBITED, "Current connection must be mtls"):
        before.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    admin.set_mtls_enforcement(MtlsEnforcement.CLUSTER)
    with refused(ReturnCode.DEVICE_REMOVED, "HSM is disconnected"):
        before.tokens()
    for _ in range(6):
        with refused(ReturnCode.DEVICE_REMOVED, "HSM is disconnected", "cluster"):
            user.login(*alice)
    # Passwords that were not checked do not count as wrong, and public data stays readable.
    assert [each.failures for each in user.users() if each.name == "alice"] == [0]
    assert user.mtls_enforcement() is MtlsEnforcement.CLUSTER
    over_tls.login(*alice)
    with admin_session(door.daemon.home) as owner:
        owner.set_mtls_enforcement(MtlsEnforcement.NONE)
    user.login(*alice)
    assert before.tokens() == []
    for session in sessions:
        session.close()


def test_a_clients_files_may_be_saved_by_windows(door):
    """Certificate and key together in UTF-16, as PowerShell joins them, and a CA with a byte-order mark."""
    folder = door.client("windows")
    ca, certificate, key = (folder / name for name in ("ca.crt", "client.crt", "client.key"))
    both = certificate.read_text() + key.read_text()
    ca.write_text(ca.read_text(), encoding="utf-8-sig", newline="\r\n")
    for path in (certificate, key):
        path.write_text(both, encoding="utf-16", newline="\r\n")
    door.session(folder).close()
    ca.write_text("words")
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "ca.crt cannot be used (it holds no certificate)"):
        door.session(folder)


def test_silent_connections_keep_nobody_out(door, known):
    with ExitStack() as stack:
        silent = [stack.enter_context(socket.create_connection(door.address)) for _ in range(150)]
        for _ in range(5):
            with door.connect(context_in(known)) as peer:
                assert peer.call("info")["MODE"] == "non-fips"
        # The oldest had to go.
        assert silent[0].recv(1) == b""


def test_handshakes_succeed_while_token_keys_are_created(door, known):
    """The trust anchors are a setting of the HSM, whose state changes with each token key."""
    request = frame(1, "generateKeyPair", M.EC_KEY_PAIR_GEN, {**PAIR, "TOKEN": True}, {"TOKEN": True})
    with door.daemon.alice() as first, door.daemon.alice() as second:
        for peer in (first, second):
            peer.socket.sendall(request * 40)
        for _ in range(10):
            door.connect(context_in(known)).close()
        assert all(peer.result(1) for peer in [first, second] * 40)


def test_a_session_belongs_to_the_certificate(door, known):
    other = context_in(door.client("other"))
    with door.connect(context_in(known)) as peer, door.daemon.alice() as here:
        with Peer.tls(door.address, context_in(known)) as own:
            own.hello(session=peer.token)
        for token in (peer.token, here.token):
            with Peer.tls(door.address, other) as another, refused(ReturnCode.SESSION_HANDLE_INVALID):
                another.hello(session=token)
        with Peer.unix(door.daemon.socket) as local, refused(ReturnCode.SESSION_HANDLE_INVALID):
            local.hello(session=peer.token)


@contextmanager
def half_open_handshakes(door: Door, certificates: Path) -> Iterator[list[Peer]]:
    client = context_in(certificates)
    with ExitStack() as stack:
        peers = []
        for number in range(100):
            connection = stack.enter_context(socket.create_connection(door.address, PATIENCE))
            match number % 4:
                case 0:
                    connection.sendall(b"\x16\x03\x01\x02\x00\x01\x00")
                case 1:
                    connection.sendall(b"\x16\x03\x01\x40\x00" + bytes(100))
                case 2:
                    # The handshake is complete, but hello is not.
                    connection = stack.enter_context(client.wrap_socket(connection, server_hostname="127.0.0.1"))
                    connection.sendall(frame(1, "hello", [PROTOCOL], {})[:-1])
            peers.append(Peer(connection))
        yield peers


def test_half_open_handshakes_do_not_block_others(door, known):
    with half_open_handshakes(door, known):
        door.daemon.assert_serves()


def test_half_open_handshakes_time_out(pristine_home):
    with (
        listening(pristine_home, "--timeout", "15") as door,
        undisturbed_signer(door.daemon),
        half_open_handshakes(door, door.client("known")) as peers,
    ):
        assert all(peer.is_ended() for peer in peers)


def test_garbage_instead_of_tls_does_no_harm(door, known):
    """Random bytes, and right records with random content, by the hundred."""
    chance = random.Random(1)
    server = door.daemon.server()
    for number in range(200):
        body = chance.randbytes(chance.choice((1, 5, 50, 500, 16_000)))
        header = (b"", bytes([chance.randint(20, 24), 3, chance.randint(0, 4)]) + struct.pack(">H", len(body)))
        # It may be ended before all is sent.
        with Peer(socket.create_connection(door.address, PATIENCE)) as peer, suppress(OSError):
            peer.socket.sendall(header[number % 2] + body)
            if number % 3 == 1:  # port scanners and health checks reset their connections
                peer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            if number % 3 == 0:
                peer.socket.shutdown(socket.SHUT_WR)
                while peer.socket.recv(1000):
                    pass
    with Peer(socket.create_connection(door.address, PATIENCE)) as plain:
        plain.send("hello", [PROTOCOL], {})
        assert plain.is_ended()
    assert door.daemon.server() == server
    door.connect(context_in(known)).close()


def test_the_log_has_refused_logins_but_no_secret(door, known):
    with door.connect(context_in(known)) as peer:
        with refused(ReturnCode.PIN_INCORRECT):
            peer.call("login", "a password as the name", b"not the password")
        peer.call("login", "alice", b"alice-password")
    log = door.daemon.errors.read_text()
    assert "login refused" in [json.loads(line)["message"] for line in log.splitlines()]
    for secret in ("a password as the name", "not the password", "alice-password", peer.token.hex(), repr(peer.token)):
        assert secret not in log
