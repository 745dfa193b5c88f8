"""Convert .NET's private keys in XML to DER."""

from __future__ import annotations

import re

from Cryptodome.Util.asn1 import DerSequence

from bridge.importing.entries import Unreadable
from bridge.text import base64_bytes


def from_xml(text: str) -> bytes:
    """Return the key of an ``RSAKeyValue``, in PKCS#1.

    Raises:
        Unreadable: if it has only the public key.
        ValueError: if a number is not Base64.
    """
    numbers = dict(re.findall(r"<(Modulus|Exponent|D)>([^<]+)<", text))
    if len(numbers) < 3:
        raise Unreadable("it is an RSAKeyValue without the private key: .NET writes that with ToXmlString(true)")

    version = 0
    n = int.from_bytes(base64_bytes(numbers["Modulus"]))
    e = int.from_bytes(base64_bytes(numbers["Exponent"]))
    d = int.from_bytes(base64_bytes(numbers["D"]))
    # The engine recovers prime1, prime2, exponent1, exponent2 and coefficient.
    missing = [0, 0, 0, 0, 0]
    return DerSequence([version, n, e, d, *missing]).encode()
