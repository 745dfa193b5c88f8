"""Connections over TLS through the SOCKS proxy of the JVM."""

import os
import select
import socket
import socketserver
import struct
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.jvm.probe import Probe
from support.waiting import until


def is_kept_alive(port: int, peer: int) -> bool:
    """Return whether the connection between two local ports has a keep-alive timer of at most 30 s; see proc(5)."""
    rows = [line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()]
    timers = [row[5].split(":") for row in rows if (row[1][-5:], row[2][-5:]) == (f":{port:04X}", f":{peer:04X}")]
    return any(kind == "02" and 0 < int(ticks, 16) <= 30 * os.sysconf("SC_CLK_TCK") for kind, ticks in timers)


class SocksHandler(socketserver.StreamRequestHandler):
    """A SOCKS proxy (RFC 1928) for which every name means this computer."""

    server: SocksServer

    def read_field(self) -> bytes:
        return self.rfile.read(self.rfile.read(1)[0])

    def read_version_4(self) -> tuple[str, int, bytes]:
        _, port, host = struct.unpack("!BH4s", self.rfile.read(7))
        while self.rfile.read(1) != b"\0":
            continue
        return socket.inet_ntoa(host), port, b"\x00\x5a" + bytes(6)

    def read_version_5(self) -> tuple[str, int, bytes]:
        way = 2 if self.server.password else 0
        assert way in self.read_field()
        self.request.sendall(bytes([5, way]))
        if way:
            login = self.rfile.read(1), self.read_field(), self.read_field()
            self.request.sendall(bytes([1, login != (b"\x01", b"jo", self.server.password)]))
        if self.rfile.read(3) != b"\x05\x01\x00":
            return "", 0, b""
        host = self.read_field().decode() if self.rfile.read(1) == b"\x03" else socket.inet_ntoa(self.rfile.read(4))
        return host, int.from_bytes(self.rfile.read(2)), b"\x05\x00\x00\x03\x05proxy\x00\x00"

    def handle(self) -> None:
        host, port, granted = self.read_version_4() if self.rfile.read(1) == b"\x04" else self.read_version_5()
        if not host:
            return
        self.server.requests.add((host, port))
        # A router may drop a quiet connection; with keep-alive the JVM notices.
        until(lambda: is_kept_alive(self.client_address[1], self.server.server_address[1]), "it is kept alive")
        if port == 9 or host in self.server.unknown:
            self.request.sendall(b"\x05\x05\x00\x01" + bytes(6))
            return
        if host in self.server.dropped:
            self.request.sendall(b"\x05\x00\x00\x01" + bytes(6))
            self.request.recv(65536)
            return
        with socket.create_connection(("127.0.0.1", port)) as there:
            self.request.sendall(granted)
            ends = {self.request: there, there: self.request}
            while True:
                for end in select.select(list(ends), [], [])[0]:
                    data = end.recv(65536)
                    if not data:
                        return
                    ends[end].sendall(data)


class SocksServer(socketserver.ThreadingTCPServer):
    """A proxy that requires the user ``jo`` if it has a password."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), SocksHandler)
        self.requests: set[tuple[str, int]] = set()
        self.password = b""
        self.unknown: set[str] = set()
        self.dropped: set[str] = set()


@pytest.fixture(autouse=True)
def proxy(probe: Probe) -> Iterator[SocksServer]:
    with SocksServer() as one:
        threading.Thread(target=one.serve_forever, args=(0.01,), daemon=True).start()
        probe("set", "socksProxyHost", "127.0.0.1")
        probe("set", "socksProxyPort", one.server_address[1])
        probe("set", "socksNonProxyHosts", "")  # by default the JDK bypasses the proxy for this computer
        yield one
        one.shutdown()


def test_proxy_gets_the_host_as_it_is_configured(server, proxy, probe, tmp_path):
    for host in ("127.0.0.1", "hsm.invalid", "localhost"):
        server.configure(tmp_path, "-a", f"{host}:{server.port}")
        assert f"HOME={server.home}" in probe("session")
        assert proxy.requests.pop() == (host, server.port)
    server.configure(tmp_path, "-a", "127.0.0.1:9")
    assert "the server 127.0.0.1:9: the SOCKS proxy does not reach /127.0.0.1:9" in probe.refuses("session")
    probe("set", "socksProxyHost", "proxy.invalid")
    assert "the name proxy.invalid is not known" in probe.refuses("session")


def test_proxy_gets_the_address_if_it_cannot_resolve_the_name(server, proxy, probe, tmp_path):
    proxy.unknown = {"localhost", "hsm.invalid"}
    server.configure(tmp_path, "-a", f"hsm.invalid:{server.port}")
    assert "the SOCKS proxy does not reach hsm.invalid" in probe.refuses("session")
    server.configure(tmp_path, "-a", f"hsm.invalid:{server.port}", f"localhost:{server.port}")
    assert f"HOME={server.home}" in probe("session")
    assert "Connections go to" in probe.take_errors()
    assert {host for host, _ in proxy.requests} == {"hsm.invalid", "localhost", "127.0.0.1"}


def test_proxy_gets_the_address_if_it_hangs_up_as_ssh_does(server, proxy, probe, tmp_path):
    proxy.dropped = {"localhost"}
    server.configure(tmp_path, "-a", f"localhost:{server.port}")
    assert f"HOME={server.home}" in probe("session")
    assert {host for host, _ in proxy.requests} == {"localhost", "127.0.0.1"}


def test_certificate_must_have_the_requested_name(server, tmp_path, probe):
    server.configure(tmp_path, "-a", f"other.invalid:{server.port}")
    assert "No subject alternative DNS name matching other.invalid" in probe.refuses("session")


def test_proxy_gets_the_programs_login(server, proxy, probe, tmp_path):
    server.configure(tmp_path, "-a", server.address)
    proxy.password = b"open sesame"
    assert "the SOCKS proxy refuses the login: give one with java.net.Authenticator" in probe.refuses("session")
    probe("authenticator", "jo", "open sesame")
    assert f"HOME={server.home}" in probe("session")


def test_version_4_works_with_ipv4_addresses(server, proxy, probe, tmp_path):
    probe("set", "socksProxyVersion", 4)
    server.configure(tmp_path, "-a", server.address)
    assert f"HOME={server.home}" in probe("session")
    assert proxy.requests == {("127.0.0.1", server.port)}
    server.configure(tmp_path, "-a", "hsm.invalid")
    assert "the SOCKS proxy of version 4 accepts only IPv4 addresses" in probe.refuses("session")
