"""The Java client with real daemons: restarts, and TLS."""

import json
import os
import signal
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, load_pem_private_key, pkcs12

from bridge.engine import ReturnCode
from server.calls import AES, IV, SIGNATURES, M, right_calls
from server.signer import Signer
from support.cli.command import ALICE, clean_environment
from support.jdk_choice import jdks
from support.needs import needs
from support.server.daemon import changed_settings, sockets
from support.server.door import Door
from support.server.java_shell import Shell, shell
from support.users import PASSWORDS
from support.waiting import PATIENCE, until


def log_in(client: Shell, where: Path | dict[str, object], **options: object) -> None:
    client.open(where, **options)
    client.call("login", "alice", PASSWORDS["alice"])


def test_every_method_reaches_the_daemon(client, shared):
    with changed_settings(shared, clear_extraction=True):
        log_in(client, shared.socket)
        calls = right_calls(client)
        last = ("logout", "login", "close")
        for method in (*(SIGNATURES.keys() - last), *last):
            client.call(method, *calls[method])
    assert "closed" in client.refused(ReturnCode.SESSION_CLOSED, "info")


def test_close_ends_all_connections(client, daemon):
    before = sockets(daemon.server())
    log_in(client, daemon.socket)
    signer = Signer(client)
    for number in [client.begin(*signer.request) for _ in range(8)]:
        client.end(number)
    client.call("close")
    until(lambda: sockets(daemon.server()) <= before, "the client's connections are gone")


def test_session_keys_outlive_a_silent_connection(client, daemon):
    """A session's only connection is not closed before another one has joined."""
    log_in(client, daemon.socket, request=4000)
    signer = Signer(client)
    os.kill(daemon.server(), signal.SIGSTOP)
    number = client.begin(*signer.request)
    time.sleep(1.3)
    os.kill(daemon.server(), signal.SIGCONT)
    signer.check(client.end(number))
    client.call("close")


@needs("jdk21+")
def test_virtual_threads_survive_a_killed_daemon(classes, daemon):
    with shell([jdks()[-1] / "bin" / "java"], classes, "-Dvirtual=true") as client, ThreadPoolExecutor(8) as pool:
        log_in(client, daemon.socket)
        token_key = Signer(client, TOKEN=True)
        session_key = Signer(client)
        outcomes = []
        done = threading.Event()

        def load() -> None:
            while not done.is_set():
                outcomes.append(client.outcome(*token_key.request))

        threads = [pool.submit(load) for _ in range(8)]
        try:
            until(lambda: len(outcomes) > 50, "the load runs")
            daemon.kill_and_start()
            count = len(outcomes)
            until(lambda: len(outcomes) > count + 50 and set(outcomes[-50:]) == {"fine"}, "the load continues")
        finally:
            done.set()
        assert [thread.result() for thread in threads] == [None] * 8
        assert all("got no answer" in outcome for outcome in outcomes if outcome != "fine")
        token_key.check(client.call(*token_key.request))
        client.refused(ReturnCode.OBJECT_HANDLE_INVALID, *session_key.request)


@pytest.fixture(scope="module")
def files(door: Door) -> Path:
    """A client's PEM files, and the same as Java's key store and trust store."""
    files = door.client("known")
    password = BestAvailableEncryption(b"password")
    key = load_pem_private_key((files / "client.key").read_bytes(), None)
    own, ca = (x509.load_pem_x509_certificate((files / name).read_bytes()) for name in ("client.crt", "ca.crt"))
    (files / "client.p12").write_bytes(pkcs12.serialize_key_and_certificates(b"client", key, own, None, password))
    (files / "trust.p12").write_bytes(pkcs12.serialize_java_truststore([pkcs12.PKCS12Certificate(ca, b"ca")], password))
    return files


def endpoint(files: Path, host: str, port: int) -> dict[str, object]:
    return {"host": host, "port": port, "store": str(files / "client.p12"), "trust": str(files / "trust.p12")}


def test_tls_carries_parallel_and_large_requests(client, door, files):
    log_in(client, endpoint(files, *door.address))
    signer = Signer(client)
    for number in [client.begin(*signer.request) for _ in range(4)]:
        signer.check(client.end(number))
    assert len(client.call("random", 1_044_480)) == 1_044_480
    key = client.call("generateKey", M.AES_KEY_GEN, AES)
    data = os.urandom(100_000)
    assert client.call("decrypt", key, M.AES_CBC_PAD, IV, client.call("encrypt", key, M.AES_CBC_PAD, IV, data)) == data
    client.call("close")


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: jdk.name)
def test_tls_works_with_this_provider_first(jdk, classes, door, files):
    names = {"hsm_ca_file": "ca.crt", "client_cert_path": "client.crt", "client_key_path": "client.key"}
    cluster = {setting: str(files / name) for setting, name in names.items()}
    cluster["servers"] = [{"hostname": door.address[0], "port": door.address[1], "enable": True}]
    config = files / "config.json"
    config.write_text(json.dumps({"clusters": [{"type": "hsm1", "cluster": cluster}]}))
    environment = clean_environment(files, {**ALICE, "HSMBRIDGE_CONFIG": str(config)})
    with shell([jdk / "bin" / "java"], classes, environment=environment) as client:
        assert client.call("insert") == 1
        assert len(client.call("hosted", 16)) == 16
        door.daemon.kill_server()
        # The provider now reconnects while it is the first one, also for TLS's own algorithms.
        assert len(client.call("hosted", 16)) == 16
        log_in(client, endpoint(files, *door.address))
        assert len(client.call("random", 16)) == 16


@pytest.mark.parametrize(
    ("host", "version", "reason"), [("127.0.0.2", "TLSv1_3", "127.0.0.2"), ("127.0.0.1", "TLSv1_2", "protocol_version")]
)
def test_tls_refuses_a_bad_server(client, door, files, host, version, reason):
    """Its certificate is for another host, or its protocol is too old."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.maximum_version = ssl.TLSVersion[version]
    context.load_cert_chain(door.daemon.home / "certs/server.crt", door.daemon.home / "certs/server.key")
    with socket.create_server((host, 0)) as listener, ThreadPoolExecutor(1) as pool:
        listener.settimeout(PATIENCE)
        handshake = pool.submit(lambda: context.wrap_socket(listener.accept()[0], server_side=True).close())
        assert reason in client.refused(ReturnCode.DEVICE_REMOVED, "open", endpoint(files, *listener.getsockname()), {})
        assert isinstance(handshake.exception(), OSError)
