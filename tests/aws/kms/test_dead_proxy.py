"""An external key store whose proxy was killed, and other servers at its address."""

import json
import os
import signal
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from aws.kms.calls import connect_store, encrypt, new_key, refused, state
from bridge.aws.xks.server import record_of
from bridge.server.home_lock import is_served
from bridge.store.disk.layout import CA, CERTIFICATES, SERVER, SERVER_KEY
from support.aws.customer import Customer
from support.aws.xks_proxy import Running
from support.waiting import until

pytestmark = pytest.mark.programs

UNREACHABLE = "XksProxyUriUnreachableException"
UNREADABLE = "XksProxyInvalidResponseException"


class Dead(NamedTuple):
    """A connected store with a key and a ciphertext, but without its proxy."""

    kms: Any
    home: Path
    given: dict[str, Any]
    store: str
    key: str
    blob: bytes

    def expect_errors(self, code: str, message: str) -> None:
        """Expect every operation to fail. ``code`` is the error of the operations on stores."""
        kms = self.kms
        key = {"KeyId": self.key}
        for operation, given in (
            (kms.encrypt, {**key, "Plaintext": b"x"}),
            (kms.decrypt, {"CiphertextBlob": self.blob}),
            (kms.re_encrypt, {"CiphertextBlob": self.blob, "DestinationKeyId": self.key}),
            (kms.generate_data_key, {**key, "KeySpec": "AES_256"}),
        ):
            with refused("KMSInvalidStateException", message):
                operation(**given)
        with refused("CustomKeyStoreInvalidStateException", message):
            kms.create_key(Origin="EXTERNAL_KEY_STORE", CustomKeyStoreId=self.store, XksKeyId="other")
        with refused(code, message):
            kms.create_custom_key_store(**self.given | {"CustomKeyStoreName": "other"})
        with refused(code, message):
            kms.update_custom_key_store(CustomKeyStoreId=self.store, XksProxyUriPath="/other/kms/xks/v1")
        assert state(kms, self.key) == "Enabled"


@pytest.fixture(scope="module")
def dead(proxy: Running) -> Dead:
    home = proxy.home
    given = proxy.store()
    kms = Customer(proxy.home).client("kms")
    store = kms.create_custom_key_store(**given)["CustomKeyStoreId"]
    assert connect_store(kms, store) == "CONNECTED"
    key = new_key(kms, Origin="EXTERNAL_KEY_STORE", CustomKeyStoreId=store, XksKeyId="orders")
    blob = encrypt(kms, key)
    os.kill(json.loads(record_of(home).read_bytes())["pid"], signal.SIGKILL)
    until(lambda: not is_served(home / "xks"), "the end of the proxy")
    return Dead(kms, home, given, store, key, blob)


@contextmanager
def fake_proxy(dead: Dead, answer: bytes | None, tls: bool) -> Iterator[None]:
    """Send a fixed response to each request at the proxy's address, and hang up. None means no server."""
    if answer is None:
        yield
        return
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(dead.home / CERTIFICATES / SERVER, dead.home / CERTIFICATES / SERVER_KEY)

    def serve() -> None:
        while True:
            try:
                plain, _ = listener.accept()
            except OSError:
                return
            with suppress(OSError), plain, context.wrap_socket(plain, server_side=True) if tls else plain as peer:
                while data := peer.recv(65536):
                    if not tls or data.endswith(b"}"):
                        break
                peer.sendall(answer)

    with socket.create_server(("127.0.0.1", int(dead.given["XksProxyUriEndpoint"].rpartition(":")[2]))) as listener:
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


def http(body: bytes, length: int = 0) -> bytes:
    return b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%b" % (length or len(body), body)


@pytest.mark.parametrize(
    ("answer", "tls", "code", "message"),
    [
        (None, False, UNREACHABLE, "cannot communicate with the external key store proxy. This might be a transient"),
        (http(b'{"plain', 100), True, UNREACHABLE, "cannot communicate"),
        (b"\0\xff garbage\r\n\r\n", True, UNREACHABLE, "cannot communicate"),
        (http(b"\xff<html>"), True, UNREADABLE, "cannot interpret"),
        (http(b"{}"), True, UNREADABLE, "cannot interpret"),
        (http(b"{}"), False, UNREACHABLE, "cannot establish a TLS connection"),
    ],
    ids=["nobody", "half an answer", "no HTTP", "no JSON", "no fields", "no TLS"],
)
def test_each_operation_reports_a_broken_proxy(dead, answer, tls, code, message):
    with fake_proxy(dead, answer, tls):
        dead.expect_errors(code, message)


def test_missing_files_of_the_proxy_are_reported(dead):
    for file, message in ((dead.home / CERTIFICATES / CA, "TLS"), (record_of(dead.home), "cannot communicate")):
        away = file.rename(dead.home / "away")
        try:
            with fake_proxy(dead, http(b"{}"), tls=True):
                dead.expect_errors(UNREACHABLE, message)
        finally:
            away.rename(file)


def test_a_forged_plaintext_is_refused(dead):
    with fake_proxy(dead, http(b'{"plaintext": "eA=="}'), tls=True), refused("KMSInvalidStateException", "other data"):
        dead.kms.decrypt(CiphertextBlob=dead.blob)


def test_the_store_connects_only_when_the_proxy_is_back(dead):
    def connected() -> str:
        dead.kms.disconnect_custom_key_store(CustomKeyStoreId=dead.store)
        return connect_store(dead.kms, dead.store)

    for answer, tls, code in (
        (None, False, "XKS_PROXY_NOT_REACHABLE"),
        (http(b"{}"), False, "XKS_PROXY_INVALID_TLS_CONFIGURATION"),
        (http(b"{}"), True, "XKS_PROXY_INVALID_RESPONSE"),
    ):
        with fake_proxy(dead, answer, tls):
            assert connected() == code
    proxy = Running(dead.home, "--listen", dead.given["XksProxyUriEndpoint"].rpartition(":")[2])
    try:
        assert connected() == "CONNECTED"
        assert dead.kms.decrypt(CiphertextBlob=dead.blob)["Plaintext"] == b"x"
    finally:
        proxy.run("--stop")
    log = (dead.home / "xks/serve.log").read_text()
    assert "timeout graceful shutdown exceeded" not in log, "it waited for KMS to close its idle connection"
