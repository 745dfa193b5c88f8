"""Key and certificate files as the JDK and OpenSSL write them."""

import base64
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from jpype import JClass

from bridge.engine import KeyType
from bridge.jvm.host import ensure_jvm

PASSWORD = "source-password"
KEY_PASSWORD = "another-password"
KEYSTORES = [(name, reader) for name in ("store.jks", "store.jceks") for reader in ("pyjks", "jdk")]
KEYSTORES += [("several.p12", ""), ("old.p12", "")]
SECRET_KEYS = {
    "des": ("DESede", 168, KeyType.DES3),
    "sha1": ("HmacSHA1", 160, KeyType.GENERIC_SECRET),
    "sha256": ("HmacSHA256", 256, KeyType.GENERIC_SECRET),
    "sha512": ("HmacSHA512", 1024, KeyType.GENERIC_SECRET),
    "aes": ("AES", 192, KeyType.AES),
}

_QUICK = {f"keystore.pkcs12.{purpose}IterationCount": "2" for purpose in ("mac", "certPbe", "keyPbe")}
_JAVA_8 = {
    "keystore.pkcs12.keyProtectionAlgorithm": "PBEWithSHA1AndDESede",
    "keystore.pkcs12.certProtectionAlgorithm": "PBEWithSHA1AndRC2_40",
    "keystore.pkcs12.macAlgorithm": "HmacPBESHA1",
}

Entry = tuple[Any, str, Sequence[Any] | None]
"""A Java key, its password, and its chain."""


def shell(script: str, folder: Path | None = None) -> str:
    """Run commands that must succeed, with PASSWORD in ``$PASS``; return their output."""
    environment = {**os.environ, "PASS": PASSWORD}
    run = subprocess.run(["sh", "-ec", script], cwd=folder, env=environment, input="", capture_output=True, text=True)
    assert run.returncode == 0, f"{script}\n{run.stdout}{run.stderr}"
    return run.stdout


def java_certificate(path: str | Path) -> Any:
    ensure_jvm()
    stream = JClass("java.io.ByteArrayInputStream")(Path(path).read_bytes())
    return JClass("java.security.cert.CertificateFactory").getInstance("X.509").generateCertificate(stream)


def private_entry(name: str | Path, *issuers: Any, password: str = PASSWORD) -> Entry:
    """Load ``NAME.key`` and its certificate ``NAME.pem``."""
    certificate = java_certificate(f"{name}.pem")
    der = base64.b64decode(re.sub("-----.*-----", "", Path(f"{name}.key").read_text()))
    factory = JClass("java.security.KeyFactory").getInstance(certificate.getPublicKey().getAlgorithm())
    key = factory.generatePrivate(JClass("java.security.spec.PKCS8EncodedKeySpec")(der))
    return key, password, [certificate, *issuers]


def secret_entry(algorithm: str, bits: int) -> Entry:
    ensure_jvm()
    generator = JClass("javax.crypto.KeyGenerator").getInstance(algorithm, "SunJCE")
    generator.init(bits)
    return generator.generateKey(), PASSWORD, None


def write_keystore(
    path: str | Path, kind: str, keys: Mapping[str, Entry], trusted: Mapping[str, Any], *, java_8: bool = False
) -> None:
    """Have the JDK write a keystore with PASSWORD, and with as few iterations as it allows."""
    system = JClass("java.lang.System")
    stream = JClass("java.io.ByteArrayOutputStream")()
    properties = {**_QUICK, **(_JAVA_8 if java_8 else {}), "jdk.jceks.iterationCount": "10000"}
    for name, value in properties.items():
        system.setProperty(name, value)
    try:
        store = JClass("java.security.KeyStore").getInstance(kind)
        store.load(None, None)
        for alias, certificate in trusted.items():
            store.setCertificateEntry(_java_string(alias), certificate)
        for alias, (key, password, chain) in keys.items():
            store.setKeyEntry(_java_string(alias), key, _java_string(password).toCharArray(), chain)
        store.store(stream, _java_string(PASSWORD).toCharArray())
    finally:
        for name in properties:
            system.clearProperty(name)
    Path(path).write_bytes(bytes(stream.toByteArray()))


def _java_string(text: str) -> Any:
    """Convert any text; JPype refuses half a surrogate pair."""
    builder = JClass("java.lang.StringBuilder")()
    for character in text:
        builder.appendCodePoint(ord(character))
    return builder.toString()


_OPENSSL_FILES = """
new="openssl req -x509 -noenc -days 30" secret="-passout env:PASS"
$new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=CA -keyout ca.key -out ca.pem
$new -newkey rsa:2048 -subj /CN=RSA -CA ca.pem -CAkey ca.key -keyout rsa.key -out rsa.pem
$new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -subj /CN=EC -keyout ec.key -out ec.pem
$new -newkey ed25519 -subj /CN=Ed -keyout ed.key -out ed.pem
openssl req -new -key rsa.key -subj /CN=RSA -out rsa.csr
cat ca.pem rsa.key rsa.pem >chain.pem
cat rsa.pem ca.pem >certificates.pem
openssl pkcs8 -topk8 -in rsa.key -out encrypted.pem $secret
openssl rsa -in rsa.key -traditional -aes128 -out traditional.pem $secret
openssl pkcs8 -topk8 -nocrypt -in rsa.key -outform DER -out plain.der
openssl pkcs8 -topk8 -in rsa.key -outform DER -out encrypted.der $secret
openssl ecparam -name prime256v1 -genkey -out with-parameters.pem
pfx="openssl pkcs12 -export -inkey rsa.key -in certificates.pem"
$pfx -out named.p12 -name server $secret
$pfx -out unnamed.p12 $secret
$pfx -out legacy.p12 -legacy -name server $secret
$pfx -out no-password.p12 -passout pass:
$pfx -out no-mac.p12 -nomac $secret
"""


def make_stock(folder: Path) -> None:
    """Write the files of the script above, and two keystores for each name in KEYSTORES.

    The first has the keys ``rsa`` (with its CA) and ``ec``, and the trusted certificate ``ca``. In JKS, ``ec`` has its
    own password; the other formats also have the key ``aes``. The second, ``kinds-NAME``, has the key ``ed`` and,
    except in JKS, the SECRET_KEYS, whose values are in ``ALIAS.secret``.
    """
    shell(_OPENSSL_FILES, folder)
    ca = java_certificate(folder / "ca.pem")
    secrets = {alias: secret_entry(algorithm, bits) for alias, (algorithm, bits, _) in SECRET_KEYS.items()}
    for alias, (key, _, _) in secrets.items():
        (folder / f"{alias}.secret").write_bytes(bytes(key.getEncoded()))
    for name, kind in {
        "store.jks": "JKS",
        "store.jceks": "JCEKS",
        "several.p12": "PKCS12",
        "old.p12": "PKCS12",
    }.items():
        keys = {"rsa": private_entry(folder / "rsa", ca), "ec": private_entry(folder / "ec"), "aes": secrets["aes"]}
        kinds = {"ed": private_entry(folder / "ed")}
        if kind == "JKS":
            keys = {"rsa": keys["rsa"], "ec": private_entry(folder / "ec", password=KEY_PASSWORD)}
        else:
            kinds |= secrets
        write_keystore(folder / name, kind, keys, {"ca": ca}, java_8=name == "old.p12")
        write_keystore(folder / f"kinds-{name}", kind, kinds, {}, java_8=name == "old.p12")
