"""A private key that is used from Java is in no file, no output and no part of the Java heap."""

import base64
import subprocess
from collections.abc import Iterator

from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from support.cli.command import ALICE, run
from support.short_lived import QUICK_START, for_tool

PrivateKey = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey


def _secret_numbers(key: PrivateKey) -> Iterator[int]:
    if isinstance(key, rsa.RSAPrivateKey):
        numbers = key.private_numbers()
        yield from (numbers.d, numbers.p, numbers.q, numbers.dmp1, numbers.dmq1, numbers.iqmp)
    else:
        yield key.private_numbers().private_value


def _traces(key: PrivateKey) -> Iterator[bytes]:
    """Yield the key's secret numbers in every form that a heap or a file could hold."""
    for number in _secret_numbers(key):
        data = number.to_bytes((number.bit_length() + 7) // 8, "big")
        # A part of each is enough, so that a copy that lacks its ends is found too.
        part = data[4:28]
        yield from (part, part[::-1], part.hex().encode(), part.hex().upper().encode(), str(number)[:40].encode())
    der = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    text = base64.b64encode(der)
    yield from (text[60:100], text[-44:-4])


def test_imported_keys_in_use_leave_no_trace(runner, classes, home, tmp_path):
    keys: dict[str, tuple[PrivateKey, str]] = {
        "rsa": (rsa.generate_private_key(65537, 2048), "SHA256withRSA"),
        "ec": (ec.generate_private_key(ec.SECP256R1()), "SHA256withECDSA"),
    }
    keystore = tmp_path / "known.p12"
    dump = tmp_path / "heap.hprof"
    text = ""
    arguments = []
    known = []
    for label, (key, algorithm) in keys.items():
        pem = tmp_path / f"{label}.pem"
        pem.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        variables = {**ALICE, "HSMBRIDGE_KEYSTORE_PASSWORD": "changeit"}
        imported = run(home, variables, "import", pem, "--keystore", keystore)
        assert imported.exit_code == 0, imported.output
        text += imported.output
        known.append(key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo))
        arguments += [label, algorithm, base64.b64encode(known[-1]).decode()]

    program = ("-m", "bridge.cli", "java", *QUICK_START, "-cp", str(classes), "HoldKey", *arguments)
    with runner.start(*program) as (process, output):
        text += output.readline()
        assert "signing with " in text
        jmap = [runner.jdk / "bin" / "jmap", *for_tool(*QUICK_START), f"-dump:format=b,file={dump}", str(process.pid)]
        subprocess.run(jmap, check=True, capture_output=True)
        process.kill()
        text += output.read()

    heap = dump.read_bytes()
    assert all(public in heap for public in known), "the dump must hold what is on the heap, or it proves nothing"
    places = {"heap": heap, "output": text.encode()}
    places |= {path.name: path.read_bytes() for path in [*home.rglob("*"), keystore] if path.is_file()}
    traces = [trace for key, _ in keys.values() for trace in _traces(key)]
    assert [(place, trace[:8]) for place, content in places.items() for trace in traces if trace in content] == []
