"""``hsmbridge import`` builds the same certificate chains as the JDK."""

import base64
from datetime import datetime
from itertools import starmap
from pathlib import Path

import pytest
from Cryptodome.Util.asn1 import DerSequence
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, generate_private_key
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509 import CertificateBuilder, Name
from jpype import JByte, JClass

from bridge.der import SEQUENCE, encode_identifier, encode_value, items
from bridge.importing.certificates import Certificate, by_subject, chain_from
from bridge.importing.names import canonical_name
from bridge.jvm import keystores as jdk
from bridge.jvm.host import ensure_jvm
from support.cli.importer import chains, der
from support.cli.stock import PASSWORD, shell

# renewed.pem has the key of old-ca.pem, and its name in another case, spacing and string type.
MAKE_CA = """
for mask in utf8only pkix; do printf '[req]\\nstring_mask=%s\\ndistinguished_name=name\\n[name]\\n' $mask >$mask; done
ca="openssl req -x509 -key rsa.key -days 90 -addext basicConstraints=critical,CA:true -config"
$ca utf8only -out old-ca.pem -subj "/O=Example/CN=Example CA"
$ca pkix -out renewed.pem -subj "/O=EXAMPLE/CN=example  ca"
"""


@pytest.mark.parametrize(
    ("digest", "ca", "protection"),
    [
        ("md5", "old-ca.pem", "-legacy -keypbe PBE-SHA1-RC4-128 -certpbe PBE-SHA1-RC4-40"),
        ("sha1", "old-ca.pem", "-legacy -keypbe PBE-SHA1-2DES -certpbe PBE-SHA1-RC2-128 -macalg sha384"),
        ("sha256", "renewed.pem", ""),
    ],
)
def test_chain_is_that_of_the_jdk(importer, digest, ca, protection):
    shell(f"""{MAKE_CA}
        openssl req -new -key ec.key -subj /CN=web |
            openssl x509 -req -CA old-ca.pem -CAkey rsa.key -set_serial 7 -out web.pem -{digest}
        openssl pkcs12 -export -passout env:PASS -inkey ec.key -in web.pem -certfile {ca} -name web {protection} >F""")
    importer.imports("F")
    store = jdk.load_keystore("PKCS12", Path("F").read_bytes(), PASSWORD)
    assert (
        chains()["web"] == [bytes(each.getEncoded()) for each in store.getCertificateChain("web")] == der("web.pem", ca)
    )


class Authority:
    """A key that issues certificates."""

    def __init__(self, name: str) -> None:
        self.name = Name.from_rfc4514_string(f"CN={name}")
        self.key = generate_private_key(SECP256R1())

    def issue(self, subject: Authority, year: int = 2040) -> Certificate:
        validity = datetime(2020, 1, 1), datetime(year, 1, 1)
        builder = CertificateBuilder(self.name, subject.name, subject.key.public_key(), 1, *validity)
        return Certificate(builder.sign(self.key, SHA256()).public_bytes(Encoding.DER))


def test_among_cas_with_one_name_the_signer_with_a_known_issuer_is_chosen():
    root, stranger, namesake, sub, leaf = map(Authority, ("Root", "Stranger", "Sub", "Sub", "leaf"))
    end = sub.issue(leaf)
    anchor = root.issue(root)
    expired = root.issue(sub, 2021)
    valid = root.issue(sub, 2060)
    crossed = stranger.issue(sub, 2070)
    others = [root.issue(namesake, 2080), expired, valid, crossed, anchor]
    for first in range(len(others)):
        assert chain_from(end, by_subject([end, *others[first:], *others[:first]])) == (end, valid, anchor)


def _name(*relatives: list[tuple[str, int, str]]) -> bytes:
    def attribute(kind: str, tag: int, text: str) -> bytes:
        encoding = "utf-16-be" if tag == 0x1E else "utf-8"
        return encode_value(SEQUENCE, encode_identifier(kind), encode_value(tag, text.encode(encoding)))

    return encode_value(SEQUENCE, *(encode_value(0x31, *starmap(attribute, each)) for each in relatives))


def test_names_are_equal_where_they_are_for_the_jdk():
    common = "2.5.4.3"
    unit = "2.5.4.11"
    email = "1.2.840.113549.1.9.1"
    utf8 = 0x0C
    printable = 0x13
    ia5 = 0x16
    bmp = 0x1E
    texts = ["My CA", "my ca", " My   CA ", "MyCA", "Müller", "MU\u0308LLER", "Straße", "STRASSE"]
    values = [(tag, text) for tag in (utf8, bmp) for text in texts] + [
        (printable, "MY CA"),
        (ia5, "My CA"),
        (ia5, "my ca"),
    ]
    names = [_name([(kind, *value)]) for kind in (common, email) for value in values]
    first = (common, utf8, "a")
    second = (unit, utf8, "b")
    names += [_name([first], [second]), _name([second], [first]), _name([first, second]), _name([second, first])]
    ensure_jvm()
    principals = [JClass("javax.security.auth.x500.X500Principal")(JByte[:](name)) for name in names]

    ours = [[canonical_name(one) == canonical_name(other) for one in names] for other in names]

    assert ours == [[bool(one.equals(other)) for one in principals] for other in principals]


def test_cycle_of_issuers_ends_the_chain():
    one = Authority("One")
    two = Authority("Two")
    first = one.issue(two)
    second = two.issue(one)
    assert chain_from(first, by_subject([first, second])) == (first, second)


def test_certificate_of_old_java_versions_is_kept_unchanged(importer):
    """They wrote a NULL after the ECDSA algorithm, which RFC 5758 forbids."""
    old = Authority("old")
    signed, algorithm, signature = items(old.issue(old).der)
    fields = items(signed)
    fields[2] = DerSequence([items(algorithm)[0], b"\5\0"]).encode()
    certificate = DerSequence([DerSequence(fields).encode(), fields[2], signature]).encode()
    pem = b"-----BEGIN CERTIFICATE-----\n%s-----END CERTIFICATE-----\n" % base64.encodebytes(certificate)
    Path("old.pem").write_bytes(old.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()) + pem)
    importer.imports("old.pem")
    assert chains() == {"old": [certificate]}


def test_several_keys_in_pem_share_their_ca(importer):
    shell("""openssl req -x509 -key ec.key -subj /CN=second -CA ca.pem -CAkey ca.key -out second.pem
        openssl pkcs12 -in named.p12 -passin env:PASS -noenc | cat rsa.csr - ec.key second.pem >two.pem""")
    assert "Bag Attributes" in Path("two.pem").read_text()
    importer.imports("two.pem")
    assert chains() == {"two": der("rsa.pem", "ca.pem"), "two-2": der("second.pem", "ca.pem")}
