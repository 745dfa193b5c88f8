"""Servers over TLS: from the configuration file and from the program's configuration, and one after the other."""

from __future__ import annotations

import json
import os
import select
import shutil
import socket
import socketserver
import struct
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from cli.command import ALICE, answer, process, run
from engine import odd_encodings
from jdk_choice import jdks
from server.daemon import until

from bridge.engine.private_key_parsing import load_key_file
from locate.conftest import IO_EXCEPTION, NewProbe, Probe, short_copy


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


class Server:
    """A daemon that listens on TLS, for a client whose files are in ``client``."""

    def __init__(self, home: Path, client: Path) -> None:
        self.home = home
        self.client = client
        self.port = free_port()
        hosts = [f"--host={host}" for host in ("localhost", "127.0.0.1", "hsm.invalid")]
        for arguments in (["certs", "create", *hosts], ["certs", "client", "jvm", "--out", str(client)]):
            assert process(home, {}, *arguments).returncode == 0
        self.start()

    def start(self) -> None:
        result = process(self.home, {}, "serve", "--workers", "1", "--listen", f"127.0.0.1:{self.port}")
        assert result.returncode == 0, result.stderr

    def stop(self) -> None:
        assert process(self.home, {}, "serve", "--stop").returncode == 0

    def configure(self, home: Path, *arguments: object) -> None:
        """Write the configuration file of a client's home."""
        files = ["--hsm-ca-cert", self.client / "ca.crt", *self.identity()]
        answer(run(home, {}, "configure", *map(str, [*arguments, *files])))

    def identity(self, name: str = "client") -> list[object]:
        return [
            "--server-client-cert-file",
            self.client / f"{name}.crt",
            "--server-client-key-file",
            self.client / f"{name}.key",
        ]


@pytest.fixture(scope="module")
def server(pristine_home: Path) -> Iterator[Server]:
    """A server whose files lie beside the home; a test that stops it starts it again."""
    with short_copy(pristine_home) as home:
        yield Server(home, home.parent / "client")


@pytest.fixture
def elsewhere(tmp_path: Path) -> Path:
    """The home of a computer that has no HSM."""
    return tmp_path / "elsewhere"


@pytest.fixture
def probe(shared_probe: Probe, elsewhere: Path) -> Iterator[Probe]:
    """The shared JVM on that computer; it must write nothing to standard error."""
    shared_probe("set", "hsmbridge.home", elsewhere)
    yield shared_probe
    for name in ("home", "config"):
        shared_probe("set", f"hsmbridge.{name}", "")
    errors = shared_probe.errors.read_text()
    shared_probe.errors.write_text("")
    assert errors == ""


def test_the_file_names_the_server(server: Server, elsewhere: Path, probe: Probe) -> None:
    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}")
    assert f"HOME={server.home}" in probe("session")
    assert probe("default") == "CloudHSM true"
    # The first cluster of the file is the default one, and no other's.
    assert probe.refuses("configured", "blue", "", "") == (
        f"The configuration file {elsewhere}/cloudhsm-jce.cfg names no server of the cluster blue; it has: one without "
        '"cluster_id". Correct the identifier, or add the cluster with `hsmbridge configure add-cluster`.'
    )


def is_kept_alive(port: int) -> bool:
    """Tell whether the system asks soon if the other end of a connection lives, by the port of this end; proc(5)."""
    rows = [line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()]
    ((kind, _, ticks),) = (row[5].partition(":") for row in rows if row[1].endswith(f":{port:04X}"))
    return kind == "02" and 0 < int(ticks, 16) <= 30 * os.sysconf("SC_CLK_TCK")


class SocksHandler(socketserver.StreamRequestHandler):
    """Passes on what one connection brings to a SOCKS proxy, as RFC 1928 has it; each name means this computer."""

    server: SocksServer

    def counted(self) -> bytes:
        return self.rfile.read(self.rfile.read(1)[0])

    def asked_in_version_4(self) -> tuple[str, int, bytes]:
        _, port, host = struct.unpack("!BH4s", self.rfile.read(7))
        while self.rfile.read(1) != b"\0":
            continue
        return socket.inet_ntoa(host), port, b"\x00\x5a" + bytes(6)

    def asked_in_version_5(self) -> tuple[str, int, bytes]:
        way = 2 if self.server.password else 0
        assert way in self.counted()
        self.request.sendall(bytes([5, way]))
        if way:
            login = self.rfile.read(1), self.counted(), self.counted()
            self.request.sendall(bytes([1, login != (b"\x01", b"jo", self.server.password)]))
        if self.rfile.read(3) != b"\x05\x01\x00":
            return "", 0, b""
        host = self.counted().decode() if self.rfile.read(1) == b"\x03" else socket.inet_ntoa(self.rfile.read(4))
        return host, int.from_bytes(self.rfile.read(2)), b"\x05\x00\x00\x03\x05proxy\x00\x00"

    def handle(self) -> None:
        host, port, granted = self.asked_in_version_4() if self.rfile.read(1) == b"\x04" else self.asked_in_version_5()
        if not host:
            return
        self.server.asked.add((host, port))
        # A router may forget a connection that is quiet: the system asks for its end, and the JVM hears of it.
        until(lambda: is_kept_alive(self.client_address[1]), "the connection is kept alive")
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
    """A proxy, which wants a login of the user ``jo`` if it has a password."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), SocksHandler)
        self.asked: set[tuple[str, int]] = set()
        self.password = b""
        self.unknown: set[str] = set()
        self.dropped: set[str] = set()


@pytest.fixture
def proxy() -> Iterator[SocksServer]:
    with SocksServer() as one:
        threading.Thread(target=one.serve_forever, args=(0.05,), daemon=True).start()
        yield one
        one.shutdown()


@pytest.fixture
def proxied(proxy: SocksServer, elsewhere: Path, new_probe: NewProbe, tmp_path: Path) -> Probe:
    """A JVM that uses the proxy, and knows no name of a host but ``localhost``."""
    (tmp_path / "hosts").write_text("127.0.0.1 localhost\n")
    # Without the empty list the JDK leaves this computer's own addresses out.
    place = f"-DsocksProxyHost=127.0.0.1 -DsocksProxyPort={proxy.server_address[1]} -DsocksNonProxyHosts="
    return new_probe(elsewhere, JAVA_TOOL_OPTIONS=f"{place} -Djdk.net.hosts.file={tmp_path}/hosts", **ALICE)


def test_a_proxy_that_the_jvm_knows_is_used(
    server: Server, elsewhere: Path, proxy: SocksServer, proxied: Probe
) -> None:
    for host in ("127.0.0.1", "hsm.invalid", "localhost"):
        server.configure(elsewhere, "-a", f"{host}:{server.port}")
        assert f"HOME={server.home}" in proxied("session")
        assert proxy.asked.pop() == (host, server.port)
    server.configure(elsewhere, "-a", "127.0.0.1:9")
    assert "the server 127.0.0.1:9: the SOCKS proxy does not reach /127.0.0.1:9" in proxied.refuses("session")
    proxied("set", "socksProxyHost", "proxy.invalid")
    assert "the name proxy.invalid is not known" in proxied.refuses("session")


def test_a_proxy_gets_the_address_for_a_name_that_it_does_not_know(
    server: Server, elsewhere: Path, proxy: SocksServer, proxied: Probe
) -> None:
    proxy.unknown = {"localhost", "hsm.invalid"}
    server.configure(elsewhere, "-a", f"hsm.invalid:{server.port}")
    assert "the SOCKS proxy does not reach hsm.invalid" in proxied.refuses("session")
    server.configure(elsewhere, "-a", f"hsm.invalid:{server.port}", f"localhost:{server.port}")
    assert f"HOME={server.home}" in proxied("session")
    assert {host for host, _ in proxy.asked} == {"hsm.invalid", "localhost", "127.0.0.1"}


def test_so_does_one_that_grants_everything_and_hangs_up_as_ssh_does(
    server: Server, elsewhere: Path, proxy: SocksServer, proxied: Probe
) -> None:
    proxy.dropped = {"localhost"}
    server.configure(elsewhere, "-a", f"localhost:{server.port}")
    assert f"HOME={server.home}" in proxied("session")
    assert {host for host, _ in proxy.asked} == {"localhost", "127.0.0.1"}


def test_the_certificate_must_have_the_name_that_the_proxy_gets(
    server: Server, elsewhere: Path, proxied: Probe
) -> None:
    server.configure(elsewhere, "-a", f"other.invalid:{server.port}")
    assert "No subject alternative DNS name matching other.invalid" in proxied.refuses("session")


def test_a_proxy_gets_the_programs_login(server: Server, elsewhere: Path, proxy: SocksServer, proxied: Probe) -> None:
    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}")
    proxy.password = b"open sesame"
    assert "the SOCKS proxy refuses the login: give one with java.net.Authenticator" in proxied.refuses("session")
    proxied("authenticator", "jo", "open sesame")
    assert f"HOME={server.home}" in proxied("session")


def test_a_proxy_of_version_4(server: Server, elsewhere: Path, proxy: SocksServer, proxied: Probe) -> None:
    proxied("set", "socksProxyVersion", 4)
    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}")
    assert f"HOME={server.home}" in proxied("session")
    assert proxy.asked == {("127.0.0.1", server.port)}
    server.configure(elsewhere, "-a", "hsm.invalid")
    assert "the SOCKS proxy of version 4 accepts only IPv4 addresses" in proxied.refuses("session")


def test_the_program_names_the_server_and_the_file_the_certificate(
    server: Server, elsewhere: Path, probe: Probe
) -> None:
    server.configure(elsewhere, "-a", "192.0.2.1", "--cluster-id", "blue")
    ca = server.client / "ca.crt"
    assert probe("configured", "blue", ca, "", "localhost", server.port) == "blue true"
    # Without a certificate of the client, which this cluster has none of.
    message = probe.refuses("configured", "red", ca, "", "127.0.0.1", server.port)
    assert f"the server 127.0.0.1:{server.port}: " in message
    assert message.partition("\n")[0].endswith(
        "Create a certificate for this client with `hsmbridge certs client NAME` where the server is, and name its "
        "files in the program's CloudHsmProviderConfig."
    )


def test_properties_and_the_home_name_certificates_too(server: Server, new_probe: NewProbe, elsewhere: Path) -> None:
    (elsewhere / "certs").mkdir(parents=True)
    shutil.copy(server.client / "ca.crt", elsewhere / "certs")
    key = server.client / "client.key"
    probe = new_probe(elsewhere, **ALICE, HSMBRIDGE_TLS_CERT=str(server.client / "client.crt"))
    probe("set", "hsmbridge.tls.key", key)
    assert probe("configured", "", "", "", "127.0.0.1", server.port).endswith(" true")
    probe("set", "hsmbridge.tls.ca", "/nowhere/ca.crt")
    assert probe.refuses("configured", "", "", "", "127.0.0.1", server.port, kind=IO_EXCEPTION) == (
        "Could not read configuration-referenced file hsm_ca_file at location /nowhere/ca.crt: there is no such file."
    )


def test_a_provider_moves_to_the_server_that_is_alive(server: Server, elsewhere: Path, probe: Probe) -> None:
    dead = free_port()
    server.configure(elsewhere, "-a", f"127.0.0.1:{dead}", f"127.0.0.1:{server.port}")
    assert probe("default") == "CloudHSM true"
    assert f"Connections go to the server 127.0.0.1:{server.port} now." in probe.errors.read_text()
    probe("hold")
    server.stop()
    message = probe.refuses("default")
    for port in (dead, server.port):
        assert f"the server 127.0.0.1:{port}: Connection refused" in message
    assert message.partition("\n")[0].endswith(
        f"Start the server where it belongs with `hsmbridge serve --listen 127.0.0.1:{dead}`, or correct "
        f"{elsewhere}/cloudhsm-jce.cfg with `hsmbridge configure -a ADDRESS`."
    )
    server.start()
    assert probe("held") == "CloudHSM true"
    probe.errors.write_text("")


def test_servers_are_tried_in_turn_beginning_with_the_last_good_one(probe: Probe) -> None:
    assert probe("failover", "abc", "c", "abc", "b", "", "a", "c") == (
        "a,abc,c,cab,bca[b: dead; c: dead; a: dead],bca,abc,"
    )
    assert probe.errors.read_text().count("Connections go to") == 4
    probe.errors.write_text("")


def test_a_foreign_ca_is_refused_on_both_sides(server: Server, elsewhere: Path, probe: Probe, tmp_path: Path) -> None:
    other = tmp_path / "other"
    shutil.copytree(server.home, other / "h", ignore=shutil.ignore_patterns("certs", "engine.sock", "serve*"))
    for arguments in (["certs", "create"], ["certs", "client", "jvm", "--out", str(other / "client")]):
        assert process(other / "h", {}, *arguments).returncode == 0
    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}", "--config", tmp_path / "foreign-client.cfg")
    foreign_client = (
        (tmp_path / "foreign-client.cfg").read_text().replace(str(server.client / "cl"), f"{other}/client/cl")
    )
    (tmp_path / "foreign-client.cfg").write_text(foreign_client)
    foreign_ca = foreign_client.replace(str(server.client / "ca"), f"{other}/client/ca")
    (tmp_path / "foreign-ca.cfg").write_text(foreign_ca)
    probe("set", "hsmbridge.config", tmp_path / "foreign-client.cfg")
    message = probe.refuses("default")
    assert "unknown_ca" in message or "it may not accept the client's certificate" in message
    assert message.partition("\n")[0].endswith(
        f"name its files with `hsmbridge configure --config {tmp_path}/foreign-client.cfg "
        "--server-client-cert-file client.crt --server-client-key-file client.key`."
    )
    probe("set", "hsmbridge.config", tmp_path / "foreign-ca.cfg")
    message = probe.refuses("default")
    assert "PKIX path" in message
    assert message.partition("\n")[0].endswith(
        f"with `hsmbridge configure --config {tmp_path}/foreign-ca.cfg --hsm-ca-cert ca.crt`."
    )


KINDS = {"rsa": ["-newkey", "rsa:2048"], "p384": ["-newkey", "ec:p384.pem"], "ed25519": ["-newkey", "ed25519"]}
TRADITIONAL = {"rsa": ["rsa", "-traditional"], "p384": ["ec"]}


@pytest.mark.parametrize("new_probe", jdks(), ids=lambda jdk: jdk.name, indirect=True)
def test_client_keys_of_every_kind(server: Server, elsewhere: Path, new_probe: NewProbe, tmp_path: Path) -> None:
    """The certificates are some that openssl made with the CA of the home."""

    def openssl(*arguments: object) -> None:
        subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True, cwd=tmp_path)

    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}")
    path = elsewhere / "cloudhsm-jce.cfg"
    path.write_text(path.read_text().replace(str(server.client / "client"), str(tmp_path / "new")))
    openssl("ecparam", "-name", "secp384r1", "-out", "p384.pem")
    (tmp_path / "ext").write_text("extendedKeyUsage=clientAuth\nauthorityKeyIdentifier=keyid\n")
    certs = server.home / "certs"
    probe = new_probe(elsewhere, **ALICE)
    for kind, options in KINDS.items():
        openssl("req", "-new", *options, "-nodes", "-subj", "/CN=jvm", "-keyout", "new.key", "-out", "new.csr")
        openssl(
            *("x509", "-req", "-in", "new.csr", "-CA", certs / "ca.crt", "-CAkey", certs / "ca.key", "-set_serial", 77),
            *("-extfile", "ext", "-out", "new.crt", "-days", 2),
        )
        assert probe("default") == "CloudHSM true", kind
        if kind in TRADITIONAL:
            openssl(*TRADITIONAL[kind], "-in", "new.key", "-out", "new.key")
            assert "BEGIN PRIVATE KEY" not in (tmp_path / "new.key").read_text()
            assert probe("default") == "CloudHSM true", kind
    assert probe.end() == ""


def test_certificates_and_keys_as_people_save_them(
    server: Server, elsewhere: Path, probe: Probe, tmp_path: Path
) -> None:
    client = tmp_path / "client"
    shutil.copytree(server.client, client)
    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}")
    config = elsewhere / "cloudhsm-jce.cfg"
    config.write_text(config.read_text().replace(str(server.client), str(client)))
    ca, certificate, key = ((client / name).read_text() for name in ("ca.crt", "client.crt", "client.key"))
    sec1 = ["openssl", "ec", "-in", server.client / "client.key"]
    sec1_key = subprocess.run(sec1, check=True, capture_output=True, text=True).stdout
    assert "BEGIN EC PRIVATE KEY" in sec1_key
    own = load_key_file(key.encode())
    curve = odd_encodings.der(0xA0, odd_encodings.PARAMS[own.curve.name])
    padded = odd_encodings.in_pem("EC PRIVATE KEY", odd_encodings.sec1(own, own.key_size // 8 + 1, curve)).decode()
    for names, content, encoding in (
        (["ca.crt"], ca, "utf-8-sig"),
        (["ca.crt"], ca, "utf-16"),
        (["client.key"], key.replace("\n", "\r\n"), "utf-8-sig"),
        (["client.key"], padded, "ascii"),
        (["client.crt", "client.key"], key + certificate, "utf-8"),
        (["client.crt", "client.key"], f"subject=CN=J\xf6rg\n{certificate}{sec1_key}", "latin-1"),
    ):
        for name in names:
            (client / name).write_text(content, encoding=encoding)
        assert probe("default") == "CloudHSM true", (names, encoding)


@pytest.mark.parametrize(
    ("name", "content", "why"),
    [
        ("ca.crt", b"", "hsm_ca_file at location {}: it holds no certificate"),
        (
            "ca.crt",
            b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
            "{}: it holds no certificate in PEM",
        ),
        ("ca.crt", b"x" * (1 << 20) + b"x", "{}: it is longer than 1048576 bytes"),
        ("client.crt", None, "client_cert_path at location {}: there is no such file"),
        ("client.key", None, "client_key_path at location {}: there is no such file"),
        ("client.key", b"no key", "client_key_path at location {}: it holds no PRIVATE KEY in PEM"),
        ("client.key", b"-----BEGIN EC PRIVATE KEY-----", "with `openssl pkcs8 -topk8 -nocrypt -in {}`"),
        ("client.key", b"-----BEGIN ENCRYPTED PRIVATE KEY-----", "not a PRIVATE KEY (PKCS#8) without a password"),
        (
            "client.key",
            b"-----BEGIN PRIVATE KEY-----\nMAA=\n-----END PRIVATE KEY-----\n",
            "{}: its key is neither EC, RSA, Ed25519 nor Ed448",
        ),
    ],
)
def test_a_file_that_is_not_what_it_should_be_is_named(
    server: Server, elsewhere: Path, probe: Probe, tmp_path: Path, name: str, content: bytes | None, why: str
) -> None:
    client = tmp_path / "client"
    shutil.copytree(server.client, client)
    files: list[str | Path] = ["--hsm-ca-cert", client / "ca.crt", "--server-client-cert-file", client / "client.crt"]
    answer(run(elsewhere, {}, "configure", "-a", "h", *files, "--server-client-key-file", client / "client.key"))
    (client / name).unlink()
    if content is not None:
        (client / name).write_bytes(content)
    message = probe.refuses("default", kind=IO_EXCEPTION)
    assert why.format(client / name) in message


def test_a_key_of_another_certificate_is_refused(server: Server, elsewhere: Path, probe: Probe, tmp_path: Path) -> None:
    assert process(server.home, {}, "certs", "client", "two", "--out", tmp_path).returncode == 0
    server.configure(elsewhere, "-a", "h")
    path = elsewhere / "cloudhsm-jce.cfg"
    path.write_text(path.read_text().replace(str(server.client / "client.key"), f"{tmp_path}/client.key"))
    assert probe.refuses("default", kind=IO_EXCEPTION) == (
        f"The key in {tmp_path}/client.key is not that of the first certificate in {server.client}/client.crt. Name "
        "the two files that were made together."
    )


def test_servers_that_are_switched_off_do_not_lead_home(server: Server, elsewhere: Path, probe: Probe) -> None:
    server.configure(elsewhere, "-a", f"127.0.0.1:{server.port}", "--cluster-id", "blue")
    path = elsewhere / "cloudhsm-jce.cfg"
    settings = json.loads(path.read_text())
    settings["clusters"][0]["cluster"]["servers"][0]["enable"] = False
    path.write_text(json.dumps(settings))
    for command in (("default",), ("configured", "blue", "", "")):
        message = probe.refuses(*command, kind=IO_EXCEPTION)
        assert f'In the configuration file {path} all servers of the cluster blue have "enable": false.' in message


def test_a_server_that_refuses_the_certificate_is_passed_over(
    server: Server, pristine_home: Path, elsewhere: Path, probe: Probe, tmp_path: Path
) -> None:
    """The refusal comes after the handshake: the connection itself is made."""
    with short_copy(pristine_home) as home:
        picky = Server(home, tmp_path / "picky")
        both = tmp_path / "both.crt"
        both.write_text((server.client / "ca.crt").read_text() + (picky.client / "ca.crt").read_text())
        server.configure(elsewhere, "-a", f"127.0.0.1:{picky.port}", f"127.0.0.1:{server.port}")
        path = elsewhere / "cloudhsm-jce.cfg"
        path.write_text(path.read_text().replace(str(server.client / "ca.crt"), str(both)))
        assert probe("default") == "CloudHSM true"
        assert f"Connections go to the server 127.0.0.1:{server.port} now." in probe.errors.read_text()
        probe.errors.write_text("")
