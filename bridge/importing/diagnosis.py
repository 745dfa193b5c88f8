"""Recognise files that cannot be imported, and suggest a fix. The texts are clauses of an error message."""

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
    "it is a BouncyCastle keystore: `keytool -importkeystore -srckeystore FILE -srcstoretype {0} -destkeystore "
    "NEW -provider org.bouncycastle.jce.provider.BouncyCastleProvider -providerpath /usr/share/java/bcprov.jar` "
    "converts it to PKCS#12 (Debian: libbcprov-java)"
)
_JWK = (
    "it is a JSON Web Key: `/usr/bin/python3 -c 'import json, jwcrypto.jwk as j; s = json.load(open(0)); [print(j.JWK("
    '**k).export_to_pem(True, None).decode()) for k in s.get("keys", [s])]\' <FILE >NEW` converts RSA, EC and OKP '
    "keys to PEM (Debian: python3-jwcrypto)"
)
_PGP = (
    "it is an OpenPGP key: if it has no passphrase, `/usr/bin/python3 -c 'import pgpy, sys; from cryptography.hazmat."
    "primitives.serialization import *; k = pgpy.PGPKey.from_file(sys.argv[1])[0]._key.keymaterial.__privkey__(); "
    "print(k.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode())' FILE >NEW` converts its "
    "primary key to PEM (Debian: python3-pgpy)"
)
_PUTTY = "it is a key from {}: `puttygen FILE -O private-openssh -o NEW` converts it (Debian: putty-tools)"
_PUBLIC = (
    "it is a public key: `hsmbridge key import pem --path FILE --label NAME --key-type-class rsa-public` imports "
    "it; for an EC key, use ec-public"
)

LEGACY = "-provider legacy -provider default"
REFERENCE = "it only refers to a key that is in an HSM already; `hsmbridge keys` lists those of this one"
MANGLED = "it was saved or sent as text, which changed its bytes: copy the original again"
_BY_PREFIX = (
    # The start of a JKS file that was read as Latin-1 or as damaged UTF-8.
    (rb"\xc3\xbe\xc3\xad\xc3\xbe\xc3\xad|(\xef\xbf\xbd){4}", MANGLED),
    (rb"PK\x03\x04|\x1f\x8b|BZh|\xfd7zXZ|7z\xbc\xaf", "it is an archive: unpack it, and import what is in it"),
    (rb"\s*<(!|\?|html)", "it is HTML or XML, perhaps from a failed download"),
    (rb"Salted__", "`openssl enc` has encrypted it: `openssl enc -d -in FILE -out NEW` needs the same options again"),
    (rb"PuTTY-User-Key-File-", _PUTTY.format("PuTTY")),
    (rb"---- BEGIN SSH2 ENCRYPTED PRIVATE", _PUTTY.format("SSH.com")),
    (rb"(ssh|ecdsa|sk)-[^ ]+ AAAA|---- BEGIN SSH2", "it is an OpenSSH public key: import the file without .pub"),
    (rb'(?=\s*\{(?s:.*)"kty")(?s:.*)"d"', _JWK),
    (rb'\s*\{(?s:.*)"kty"', "it is a JSON Web Key without a private key"),
    (rb"(?s)(\x94.|\x95..|\xc5..?)\x04", _PGP),
    # Version, a salt of 20 bytes with its length, iterations. The first entry follows, which UBER encrypts.
    (rb"(?s)\0\0\0[\0-\2]\0\0\0\x14.{24}[\0-\4]\0", _BOUNCY_CASTLE.format("BKS")),
    (rb"\0\0\0[\0-\2]\0\0\0\x14", _BOUNCY_CASTLE.format("UBER")),
    (rb"\x1e\xf1\xb5\xb0|\x07\x02\0\0", f"it is PVK or SNK: `openssl rsa {LEGACY} -in FILE -out NEW` converts it"),
    (
        rb"(?s)SQLite format 3.*CREATE TABLE nss",
        "it is an NSS database: `certutil -L -d FOLDER` lists its names, and `pk12util -d FOLDER -n NAME -o NEW` "
        "exports one as PKCS#12 (Debian: libnss3-tools)",
    ),
)


# An encrypted object store begins with three sequences, of which the last is an algorithm.
_BCFKS = re.compile(rb"(\x30(\x81.|\x82..|\x83...)){2}\x30\x81?.\x06", re.DOTALL)


def explain_file(data: bytes) -> str:
    """Explain a file that is neither PEM nor DER."""
    for prefix, cause in _BY_PREFIX:
        if re.match(prefix, data.removeprefix(codecs.BOM_UTF8)):
            return cause
    return "it is damaged, or not a JKS, JCEKS or PKCS#12 file, nor a private key in PEM or DER"


def explain_pem(kinds: Sequence[str]) -> str:
    """Explain PEM that has neither a private key nor a certificate."""
    known = {"PGP PRIVATE KEY BLOCK": _PGP, "PKCS#11 PROVIDER URI": REFERENCE}
    if kinds[0].endswith("PUBLIC KEY"):
        return _PUBLIC
    if kinds[0] in known:
        return known[kinds[0]]

    listed = ", ".join(map(repr, dict.fromkeys(kinds)))
    return f"it holds no private key, only {listed}"


def explain_der(der: bytes) -> str:
    """Explain DER that has no readable private key."""
    if _BCFKS.match(der):
        return _BOUNCY_CASTLE.format("BCFKS")

    with suppress(ValueError, UnsupportedAlgorithm):
        load_der_x509_csr(der)
        return "it is a certificate request, without its key"
    with suppress(ValueError, UnsupportedAlgorithm):
        load_der_public_key(der)
        return _PUBLIC
    return explain_file(der)


def explain_key(pkcs8: bytes) -> str:
    """Explain, in a sentence, a PKCS#8 key that the engine cannot read; empty if the cause is unknown."""
    try:
        _version, _algorithm, private_key, *_ = items(pkcs8)
        key = octets(private_key)
    except ValueError, IndexError, TypeError:
        return "It is damaged: export it again."

    if length_of(key) not in (None, len(key)):
        return "It has trailing bytes, or was cut off: export it again."
    return ""


def name_oids(text: str) -> str:
    """Replace object identifiers in a text with OpenSSL's names."""

    def name(identifier: re.Match[str]) -> str:
        try:
            return ssl._ASN1Object(identifier[0]).shortname
        except ValueError:
            return identifier[0]

    return re.sub(r"\d+(\.\d+){3,}", name, text)


def is_mangled(der: bytes) -> bool:
    """Return whether DER of the wrong length was saved as text, or had its line breaks converted."""
    plain = der.replace(b"\r\n", b"\n")
    if plain != der and length_of(plain) == len(plain):
        return True

    try:
        return not der.decode().isascii()
    except UnicodeDecodeError:
        return False
