"""Keys and certificates as other programs write them, put together by hand."""

from base64 import encodebytes
from collections.abc import Iterator

from Cryptodome.Util.asn1 import DerInteger, DerObjectId, DerOctetString
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine.keys.curves import CURVES
from support.engine.samples import software_rsa

Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey
NULL = b"\x05\0"
EC, RSA, PSS, ED25519 = (
    DerObjectId(name).encode()
    for name in ("1.2.840.10045.2.1", "1.2.840.113549.1.1.1", "1.2.840.113549.1.1.10", "1.3.101.112")
)
PARAMS = {known.name: known.params for known in CURVES}
P256 = ec.derive_private_key(int.from_bytes(b"\x77" * 31), ec.SECP256R1())


def der(tag: int, *content: bytes) -> bytes:
    return bytes([tag]) + DerOctetString(b"".join(content)).encode()[1:]


def integer(number: int) -> bytes:
    return DerInteger(number).encode()


def in_pem(kind: str, content: bytes) -> bytes:
    return f"-----BEGIN {kind}-----\n{encodebytes(content).decode()}-----END {kind}-----\n".encode()


def pkcs8(algorithm: bytes, value: bytes, *more: bytes, version: int = 0) -> bytes:
    return der(0x30, integer(version), der(0x30, algorithm), der(4, value), *more)


def sec1(key: ec.EllipticCurvePrivateKey, size: int, *more: bytes) -> bytes:
    return der(0x30, integer(1), der(4, key.private_numbers().private_value.to_bytes(size)), *more)


def point(key: ec.EllipticCurvePrivateKey, form: PublicFormat = PublicFormat.UncompressedPoint) -> bytes:
    return key.public_key().public_bytes(Encoding.X962, form)


def beside(public: bytes) -> bytes:
    return der(0xA1, der(3, b"\0", public))


def pkcs1(key: rsa.RSAPrivateKey, **changed: int | bytes) -> bytes:
    """Return a key with some of its numbers changed, or in another encoding."""
    has = key.private_numbers()
    numbers = {"n": has.public_numbers.n, "e": has.public_numbers.e}
    numbers |= {name: getattr(has, name) for name in ("d", "p", "q", "dmp1", "dmq1", "iqmp")}
    fields = (numbers | changed).values()
    return der(0x30, integer(0), *(integer(field) if isinstance(field, int) else field for field in fields))


NO_PRIMES = dict.fromkeys(("p", "q", "dmp1", "dmq1", "iqmp"), 0)
SHORT_EC = pkcs8(EC + PARAMS["secp256r1"], sec1(P256, 31))


def odd_keys() -> Iterator[tuple[str, bytes, Key]]:
    """Yield a name, an unusual PKCS#8 encoding, and the key that it stands for."""
    for known in CURVES:
        size = known.order_bytes
        key = ec.derive_private_key(int.from_bytes(b"\x77" * (size - 2)), known.curve)
        for length in (size - 2, size - 1, size + 1):
            yield f"{known.name} in {length} bytes", pkcs8(EC + known.params, sec1(key, length)), key
    curve = PARAMS["secp256r1"]
    plain = point(P256)
    for size in (31, 32):
        for name, more in {
            "curve twice": der(0xA0, curve),
            "point": beside(plain),
            "compressed point": beside(point(P256, PublicFormat.CompressedPoint)),
            "hybrid point": beside(bytes([6 + plain[-1] % 2]) + plain[1:]),
        }.items():
            yield f"EC {size} with {name}", pkcs8(EC + curve, sec1(P256, size, more)), P256
    value = sec1(P256, 32)
    yield "EC of version 2", pkcs8(EC + curve, value, der(0x81, b"\0", plain), version=1), P256
    yield "EC with attributes", pkcs8(EC + curve, sec1(P256, 31), der(0xA0)), P256
    yield "bytes behind the end", pkcs8(EC + curve, value) + b"\0\n", P256
    yield "bytes behind the inner end", pkcs8(EC + curve, value + bytes(3)), P256
    content = pkcs8(EC + curve, value)[2:]
    yield "long length", b"\x30\x84" + len(content).to_bytes(4) + content, P256
    yield "no length", b"\x30\x80" + content + bytes(2), P256
    edwards = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(range(32)))
    seed = der(4, bytes(range(32)))
    public = edwards.public_key().public_bytes_raw()
    yield "Ed25519 of version 2", pkcs8(ED25519, seed, der(0xA0), der(0x81, b"\0", public), version=1), edwards
    yield "Ed25519 with NULL", pkcs8(ED25519 + NULL, seed), edwards
    whole = software_rsa()
    has = whole.private_numbers()
    n = has.public_numbers.n
    e = has.public_numbers.e
    changes: dict[str, dict[str, int] | dict[str, bytes]] = {
        "no primes": NO_PRIMES,
        "no primes and no public exponent": {**NO_PRIMES, "e": 0},
        "no primes and a long private exponent": {**NO_PRIMES, "d": pow(e, -1, (has.p - 1) * (has.q - 1))},
        "primes alone": {"dmp1": 0, "dmq1": 0, "iqmp": 0},
        "one prime": {"q": 0},
        "no private exponent": {"d": 0},
        "swapped primes": {"p": has.q, "q": has.p, "dmp1": has.dmq1, "dmq1": has.dmp1, "iqmp": pow(has.p, -1, has.q)},
        "negative numbers": {"n": der(2, n.to_bytes(256)), "p": der(2, has.p.to_bytes(128))},
        "padded numbers": {"n": der(2, n.to_bytes(260)), "e": der(2, e.to_bytes(4))},
    }
    for name, changed in changes.items():
        yield f"RSA with {name}", pkcs8(RSA + NULL, pkcs1(whole, **changed)), whole
    yield "RSA without NULL", pkcs8(RSA, pkcs1(whole)), whole
    yield "RSASSA-PSS", pkcs8(PSS, pkcs1(whole)), whole
    yield "RSASSA-PSS with parameters", pkcs8(PSS + der(0x30), pkcs1(whole)), whole


def certificate(info: bytes, subject: str = "leaf", issuer: str = "leaf") -> bytes:
    """Return a certificate of version 1 with a NULL behind ECDSA, as older Java versions wrote it."""
    way = der(0x30, DerObjectId("1.2.840.10045.4.3.2").encode(), NULL)
    by, of = (
        der(0x30, der(0x31, der(0x30, DerObjectId("2.5.4.3").encode(), der(0x0C, name.encode()))))
        for name in (issuer, subject)
    )
    validity = der(0x30, der(0x17, b"200101000000Z"), der(0x17, b"490101000000Z"))
    content = der(0x30, integer(7), way, by, validity, of, info)
    return der(0x30, content, way, der(3, b"\0", P256.sign(content, ec.ECDSA(SHA256()))))
