"""TLS 1.2 and 1.3 with RSA and EC keys in the HSM: between Java sockets and with openssl, both sides certified."""

import re
import select
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from cryptography.hazmat.primitives.serialization.pkcs12 import serialize_key_and_certificates

from bridge.engine import Attribute, MechanismType, Session
from bridge.engine.findings.rules.keystore import IN_TLS
from bridge.engine.findings.rules.table import FINDINGS
from bridge.jvm.jdk import release
from bridge.production.judge import FailOn, Finding, judge
from bridge.store import open_home
from bridge.store.home.stored_counts import clear_uses, read_uses
from provider.accounts import daemon_if_needed
from provider.certificates import authority, issue
from support.engine.samples import P256, Template, software_rsa
from support.jdk_choice import jdks
from support.jvm.runner import Runner, environment_of
from support.server.daemon import short_home
from support.transport import java_command, security_properties
from support.users import log_in
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs

PROTOCOLS = {"TLSv1.2": "-tls1_2", "TLSv1.3": "-tls1_3"}


@dataclass(frozen=True)
class Program:
    """The program Tls, taking commands, the folder of certificates, and the HSM's home."""

    process: subprocess.Popen[str]
    folder: Path
    home: Path

    def send(self, *words: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(" ".join(words) + "\n")
        self.process.stdin.flush()

    def line(self) -> str:
        assert self.process.stdout is not None
        ready, _, _ = select.select([self.process.stdout], [], [], PATIENCE)
        assert ready, "the program prints nothing"
        line = self.process.stdout.readline()
        assert line, f"the program has ended: {self.process.communicate(timeout=PATIENCE)[1]}"
        return line.strip()

    def ask(self, *words: str) -> str:
        self.send(*words)
        return self.line()

    def findings_of_talk(self, protocol: str, server: str, client: str) -> list[Finding]:
        """Return the findings of one connection that would fail a test."""
        clear_uses(self.home)
        assert self.ask("talk", protocol, server, client) == f"hello {protocol} CN={server} | {protocol} CN={client}"
        return judge(read_uses(self.home)).failing(FailOn.MAY_FAIL)


@pytest.fixture(scope="module", params=jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def program(
    request: pytest.FixtureRequest, pristine_home: Path, classes: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Program]:
    """The program, logged in as alice, who has keys and certificates; one JVM for all tests of a JDK."""
    with run_program(request.param, pristine_home, classes, tmp_path_factory.mktemp("tls")) as program:
        yield program


@contextmanager
def run_program(
    jdk: Path, pristine_home: Path, classes: Path, folder: Path, *place: str, options: Sequence[str] = ()
) -> Iterator[Program]:
    """Run the program, with CloudHSM as the last provider unless a place is given."""
    certify_in_software(folder, ["RSA-peer", "EC-peer"])
    with short_home(pristine_home) as home, closing(open_home(home)) as hsm, daemon_if_needed(home):
        certify(log_in(hsm, "alice"), folder, ["RSA-server", "EC-server", "EC-client", "Ed25519-server"])
        if not place:
            certify(log_in(hsm, "alice"), folder, ["RSA-client"])
        runner = Runner(jdk, environment_of(home, jdk))
        process = start(runner, "-cp", str(classes), *options, "Tls", str(folder), *place)
        yield Program(process, folder, home)
        out, err = process.communicate(timeout=PATIENCE)
        assert process.returncode == 0, err
        assert out == ""
        assert err == ""


def openssl(program: Program, *arguments: str) -> subprocess.Popen[str]:
    """Start openssl with the CA that both sides trust, and names in a fixed form."""
    options = ["-CAfile", "ca.pem", "-verify_return_error", "-nameopt", "RFC2253"]
    return subprocess.Popen(
        ["openssl", arguments[0], *options, *arguments[1:]],
        cwd=program.folder,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("pair", [("EC-server", "RSA-peer"), ("RSA-peer", "EC-client")], ids=["server", "client"])
def test_an_ec_key_may_fail_in_tls_too(program, protocol, pair):
    (finding,) = program.findings_of_talk(protocol, *pair)

    assert (finding["row"], finding["verdict"]) == ("provider-by-key-ec", "may-fail")
    assert "jdk.security.provider.preferred" in finding["remedy"]


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_rsa_keys_are_no_finding(program, protocol):
    assert program.findings_of_talk(protocol, "RSA-server", "RSA-client") == []


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_the_remedy_for_ec_keys_works(jdk, pristine_home, classes, tmp_path):
    line, _ = re.findall("`(.*?)`", FINDINGS["provider-by-key-ec"].remedies[IN_TLS])
    file = tmp_path / "java.security"
    file.write_text(f"{security_properties(jdk).read_text()}{line}\n")

    with run_program(jdk, pristine_home, classes, tmp_path, options=[f"-Djava.security.properties={file}"]) as program:
        for protocol in PROTOCOLS:
            assert program.findings_of_talk(protocol, "EC-server", "EC-client") == []
            assert program.findings_of_talk(protocol, "EC-peer", "EC-peer") == []


def test_server_may_have_an_ed25519_key(program):
    output = program.ask("talk", "TLSv1.3", "Ed25519-server", "EC-client")
    assert output == "hello TLSv1.3 CN=Ed25519-server | TLSv1.3 CN=EC-client"


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("server", ["RSA", "EC"])
def test_openssl_talks_to_java(program, protocol, server):
    program.send("serve", protocol, f"{server}-server")
    client = openssl(
        program, "s_client", "-connect", f"127.0.0.1:{program.line()}", "-verify_ip", "127.0.0.1",
        "-cert", "EC-peer.pem", "-key", "EC-peer.pem", PROTOCOLS[protocol], "-ign_eof",
    )  # fmt: skip
    output, _ = client.communicate("hello\n", timeout=PATIENCE)
    assert program.line() == f"{protocol} CN=EC-peer"
    assert client.returncode == 0, output
    assert "Verify return code: 0 (ok)" in output
    assert f"subject=CN={server}-server" in output
    assert "hello\n" in output


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("client", ["RSA", "EC"])
def test_java_talks_to_openssl(program, protocol, client):
    server = openssl(
        program, "s_server", "-accept", "127.0.0.1:0", "-cert", "RSA-peer.pem", "-key", "RSA-peer.pem",
        "-Verify", "1", PROTOCOLS[protocol], "-rev", "-naccept", "1",
    )  # fmt: skip
    assert server.stdout is not None
    port = next(line for line in server.stdout if line.startswith("ACCEPT")).strip().rpartition(":")[2]
    assert program.ask("connect", protocol, f"{client}-client", port) == f"olleh {protocol} CN=RSA-peer"
    output, _ = server.communicate(timeout=PATIENCE)
    assert server.returncode == 0, output
    assert f"depth=0 CN={client}-client" in output


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
@pytest.mark.both_transports
def test_tls_leaves_no_other_keys_in_the_hsm_if_the_provider_comes_first(jdk, pristine_home, classes, tmp_path):
    """Temporary keys, the peer's keys, software keys and the keys of tickets: none of them is left in the HSM."""
    groups = [["-groups", group] for group in ("P-256", "P-384", "P-521", "X25519", "X448", "ffdhe2048")]
    suites = [["-cipher", suite] for suite in ("AES128-GCM-SHA256", "ECDHE-RSA-AES256-SHA384")]
    finite = "DHE-RSA-AES128-SHA256"
    if subprocess.run(["openssl", "ciphers", finite], capture_output=True, check=False).returncode == 0:
        suites.append(["-cipher", finite])  # a machine's policy may forbid it
    some = {"TLSv1.3": groups[:1], "TLSv1.2": suites[:2]}
    with run_program(jdk, pristine_home, classes, tmp_path, "first") as program:
        before = program.ask("keys")
        for server, chosen in (("RSA-server", {"TLSv1.3": groups, "TLSv1.2": suites}), ("RSA-peer", some)):
            for protocol, choices in chosen.items():
                for choice in choices:
                    # The JDK drops leading zeros of the secret, so that TLS 1.3 with ffdhe2048 fails once in 256 times.
                    for tries_left in (1, 0) if "ffdhe2048" in choice else (0,):
                        program.send("serve", protocol, server)
                        client = openssl(
                            program, "s_client", "-connect", f"127.0.0.1:{program.line()}",
                            "-cert", "EC-peer.pem", "-key", "EC-peer.pem", PROTOCOLS[protocol], *choice, "-ign_eof",
                        )  # fmt: skip
                        output, _ = client.communicate("hello\n", timeout=PATIENCE)
                        served = (program.line(), client.returncode)
                        if served == (f"{protocol} CN=EC-peer", 0):
                            break
                        assert tries_left, (choice, served, output)
        for pair in (("EC-server", "RSA-peer"), ("EC-peer", "EC-client")):
            for protocol in PROTOCOLS:
                output = program.ask("talk", protocol, *pair)
                assert output == f"hello {protocol} CN={pair[0]} | {protocol} CN={pair[1]}"
        assert program.ask("keys") == before


GENERATION: dict[str, tuple[MechanismType, Template]] = {
    "EC": (MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256}),
    "Ed25519": (MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}),
    "RSA": (MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: 2048}),
}


def certify(session: Session, folder: Path, names: Sequence[str]) -> None:
    """Make key pairs in the HSM, not extractable, and write ``ca`` and ``NAME`` as ``.der`` and ``.pem``.

    Args:
        session: of the user who is to own the keys.
        folder: where the certificates go.
        names: the labels; the letters before a hyphen are the algorithm.
    """
    _write(folder, "ca", authority()[1].public_bytes(Encoding.DER), authority()[1].public_bytes(Encoding.PEM))
    for name in names:
        mechanism, template = GENERATION[name.partition("-")[0]]
        public, _ = session.generate_key_pair(
            mechanism,
            {**template, Attribute.LABEL: f"{name}:Public"},
            {Attribute.LABEL: name, Attribute.TOKEN: True, Attribute.EXTRACTABLE: False},
        )
        spki = session.attributes(public)[Attribute.PUBLIC_KEY_INFO]
        assert isinstance(spki, bytes)
        certificate = issue(spki, name, addresses=["127.0.0.1"])
        _write(folder, name, certificate.public_bytes(Encoding.DER), certificate.public_bytes(Encoding.PEM))


def certify_in_software(folder: Path, names: Sequence[str]) -> None:
    """Make key pairs outside of the HSM and write each with its certificate as ``NAME.pem`` and ``NAME.p12``."""
    for name in names:
        key = ec.generate_private_key(ec.SECP256R1()) if name.startswith("EC") else software_rsa()
        spki = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        pem = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        certificate = issue(spki, name, addresses=["127.0.0.1"])
        (folder / f"{name}.pem").write_bytes(certificate.public_bytes(Encoding.PEM) + pem)
        quick = PrivateFormat.PKCS12.encryption_builder().kdf_rounds(1).build(b"changeit")
        file = serialize_key_and_certificates(name.encode(), key, certificate, [authority()[1]], quick)
        (folder / f"{name}.p12").write_bytes(file)


def start(runner: Runner, *arguments: str) -> subprocess.Popen[str]:
    """Start a program with the provider registered, and with standard input to give commands to."""
    return subprocess.Popen(
        java_command(runner.jdk, arguments),
        env=runner.environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        bufsize=1,
    )


def _write(folder: Path, name: str, der: bytes, pem: bytes) -> None:
    (folder / f"{name}.der").write_bytes(der)
    (folder / f"{name}.pem").write_bytes(pem)
