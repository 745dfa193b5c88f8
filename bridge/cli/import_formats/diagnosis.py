"""Say what a file without a readable key is, and what helps."""

from __future__ import annotations

import codecs
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import load_der_public_key
from cryptography.x509 import load_der_x509_csr

from bridge.der import items, length_of, octets

_BOUNCY_CASTLE = (
    "it is a keystore of BouncyCastle: `keytool -importkeystore -srckeystore FILE -srcstoretype {0} -destkeystore "
    "NEW -provider org.bouncycastle.jce.provider.BouncyCastleProvider -providerpath /usr/share/java/bcprov.jar` makes "
    "PKCS#12 of it (Debian: libbcprov-java)"
)
_JWK = (
    "it is a JSON Web Key: `/usr/bin/python3 -c 'import json, jwcrypto.jwk as j; s = json.load(open(0)); [print(j.JWK("
    '**k).export_to_pem(True, None).decode()) for k in s.get("keys", [s])]\' <FILE >NEW` makes PEM of RSA, EC and OKP '
    "keys (Debian: python3-jwcrypto)"
)
_PGP = (
    "it is a key of OpenPGP: if it has no passphrase, `/usr/bin/python3 -c 'import pgpy, sys; from cryptography.hazmat."
    "primitives.serialization import *; k = pgpy.PGPKey.from_file(sys.argv[1])[0]._key.keymaterial.__privkey__(); "
    "print(k.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode())' FILE >NEW` makes PEM of its "
    "primary key (Debian: python3-pgpy)"
)
_PUTTY = "it is a key of {}: `puttygen FILE -O private-openssh -o NEW` makes one of OpenSSH (Debian: putty-tools)"
_PUBLIC = (
    "it is a public key: `hsmbridge key import pem --path FILE --label NAME --key-type-class rsa-public` brings "
    "that in; for an EC key, write ec-public"
)

LEGACY = "-provider legacy -provider default"
REFERENCE = "it only refers to a key that is in an HSM already; `hsmbridge keys` lists those of this one"
CHANGED = "it was saved or sent as text, which changed its bytes: copy the original again"
_BY_BEGINNING = (
    # How JKS begins, taken for Latin-1 or for damaged UTF-8.
    (rb"\xc3\xbe\xc3\xad\xc3\xbe\xc3\xad|(\xef\xbf\xbd){4}", CHANGED),
    (rb"PK\x03\x04|\x1f\x8b|BZh|\xfd7zXZ|7z\xbc\xaf", "it is an archive: unpack it, and import what is in it"),
    (rb"\s*<(!|\?|html)", "it is HTML or XML, as a failed download leaves"),
    (rb"Salted__", "`openssl enc` has encrypted it: `openssl enc -d -in FILE -out NEW` needs the same options again"),
    (rb"PuTTY-User-Key-File-", _PUTTY.format("PuTTY")),
    (rb"---- BEGIN SSH2 ENCRYPTED PRIVATE", _PUTTY.format("SSH.com")),
    (rb"(ssh|ecdsa|sk)-[^ ]+ AAAA|---- BEGIN SSH2", "it is a public key of OpenSSH: import the file without .pub"),
    (rb'(?=\s*\{(?s:.*)"kty")(?s:.*)"d"', _JWK),
    (rb'\s*\{(?s:.*)"kty"', "it is a JSON Web Key without a private key"),
    (rb"(?s)(\x94.|\x95..|\xc5..?)\x04", _PGP),
    # Version, a salt of 20 bytes with its length, iterations. The first entry follows, which UBER encrypts.
    (rb"(?s)\0\0\0[\0-\2]\0\0\0\x14.{24}[\0-\4]\0", _BOUNCY_CASTLE.format("BKS")),
    (rb"\0\0\0[\0-\2]\0\0\0\x14", _BOUNCY_CASTLE.format("UBER")),
    (
        rb"\x1e\xf1\xb5\xb0|\x07\x02\0\0",
        f"it is a key of Microsoft, PVK or SNK: `openssl rsa {LEGACY} -in FILE -out NEW` makes PEM of it",
    ),
    (
        rb"(?s)SQLite format 3.*CREATE TABLE nss",
        "it is a database of NSS: `certutil -L -d FOLDER` lists its names, and `pk12util -d FOLDER -n NAME -o NEW` "
        "makes PKCS#12 of one (Debian: libnss3-tools)",
    ),
)


# An encrypted object store begins with three sequences, of which the last is an algorithm.
_BCFKS = re.compile(rb"(\x30(\x81.|\x82..|\x83...)){2}\x30\x81?.\x06", re.DOTALL)


def of_file(data: bytes) -> str:
    """Say, as a clause, what a file is that is neither PEM nor DER."""
    for beginning, cause in _BY_BEGINNING:
        if re.match(beginning, data.removeprefix(codecs.BOM_UTF8)):
            return cause
    return "it is no JKS, JCEKS or PKCS#12 file and no private key in PEM or DER, or it is damaged"


def of_pem(kinds: Sequence[str]) -> str:
    """Say, as a clause, what PEM is that has neither a private key nor a certificate."""
    known = {"PGP PRIVATE KEY BLOCK": _PGP, "PKCS#11 PROVIDER URI": REFERENCE}
    other = f"it holds no private key, only {', '.join(map(repr, dict.fromkeys(kinds)))}"
    return _PUBLIC if kinds[0].endswith("PUBLIC KEY") else known.get(kinds[0], other)


def of_der(der: bytes) -> str:
    """Say, as a clause, why there is no private key in DER that can be read."""
    if _BCFKS.match(der):
        return _BOUNCY_CASTLE.format("BCFKS")
    for load, cause in (
        (load_der_x509_csr, "it is a certificate request, without its key"),
        (load_der_public_key, _PUBLIC),
    ):
        with suppress(ValueError, UnsupportedAlgorithm):
            load(der)
            return cause
    return of_file(der)


def of_key(pkcs8: bytes) -> str:
    """Say, as a sentence, what is wrong with a key in PKCS#8 that the engine cannot read; empty if nobody knows."""
    try:
        key = octets(items(pkcs8)[2])
    except (ValueError, IndexError, TypeError):
        return "It is damaged: export it again."
    if length_of(key) not in (None, len(key)):
        return "It has bytes behind its end, or was cut off: export it again."
    return ""


def with_names(text: str) -> str:
    """Return a text with OpenSSL's names in the place of object identifiers, as of curves."""

    def name(identifier: re.Match[str]) -> str:
        try:
            return ssl._ASN1Object(identifier[0]).shortname
        except ValueError:
            return identifier[0]

    return re.sub(r"\d+(\.\d+){3,}", name, text)


def is_changed(der: bytes) -> bool:
    """Tell whether DER of the wrong length was saved as text, or got other line breaks on its way."""
    plain = der.replace(b"\r\n", b"\n")
    if plain != der and length_of(plain) == len(plain):
        return True
    try:
        return not der.decode().isascii()
    except UnicodeDecodeError:
        return False
