"""Every cell of AWS's tables of attributes (user guide, "pkcs11-attributes-interpreting"), in the strict mode.

A word of a table is an attribute and its cells: ``+`` supported, ``-`` not supported, ``r`` read-only, ``s`` sensitive,
``?`` not refused, because AWS's pages contradict each other or what was seen.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.mechanisms.parameters import Ecdh
from bridge.production.report import report_of
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.engine.samples import P256, refused
from support.pkcs11.cryptoki import Program, Template
from support.pkcs11.module import Module

A = Attribute
M = MechanismType

EC_PRIVATE = (ObjectClass.PRIVATE_KEY, KeyType.EC)
EC_PUBLIC = (ObjectClass.PUBLIC_KEY, KeyType.EC)
RSA_PRIVATE = (ObjectClass.PRIVATE_KEY, KeyType.RSA)
RSA_PUBLIC = (ObjectClass.PUBLIC_KEY, KeyType.RSA)
ML_DSA_PRIVATE = (ObjectClass.PRIVATE_KEY, KeyType.ML_DSA)
ML_DSA_PUBLIC = (ObjectClass.PUBLIC_KEY, KeyType.ML_DSA)
AES = (ObjectClass.SECRET_KEY, KeyType.AES)
DES3 = (ObjectClass.SECRET_KEY, KeyType.DES3)
GENERIC = (ObjectClass.SECRET_KEY, KeyType.GENERIC_SECRET)
PAIRS = (EC_PRIVATE, EC_PUBLIC, RSA_PRIVATE, RSA_PUBLIC, ML_DSA_PRIVATE, ML_DSA_PUBLIC)
SECRETS = (AES, DES3, GENERIC)

Kind = tuple[ObjectClass, KeyType]


class Table(NamedTuple):
    """One table; ``cells`` leaves out the attributes that are supported, or unsupported, in every column."""

    columns: tuple[Kind, ...]
    cells: str


EVERYWHERE = ("CLASS", "KEY_TYPE", "LABEL", "ID", "TOKEN", "PRIVATE", "MODIFIABLE", "DESTROYABLE")
RSA_PARTS = ("PRIVATE_EXPONENT", "PRIME_1", "PRIME_2", "EXPONENT_1", "EXPONENT_2", "COEFFICIENT")
NUMBERS = {
    **{name: int(attribute) for name, attribute in A.__members__.items()},
    **dict(zip(RSA_PARTS, range(0x123, 0x129), strict=True)),
    "SIGN_RECOVER": 0x109,
    "VERIFY_RECOVER": 0x10B,
    "PARAMETER_SET": 0x8000_0000 | A.PARAMETER_SET,
}
FLAGS = ("ENCRYPT", "DECRYPT", "DERIVE", "SIGN", "VERIFY", "WRAP", "UNWRAP", "SIGN_RECOVER", "VERIFY_RECOVER")
PARTS = ("MODULUS", "MODULUS_BITS", "PUBLIC_EXPONENT", *RSA_PARTS, "EC_PARAMS", "EC_POINT", "VALUE", "VALUE_LEN")

TABLES = {
    "generate pair": Table(
        PAIRS,
        """LOCAL:rrrrrr ENCRYPT:-+-+-- DECRYPT:+-+--- DERIVE:++++-- SIGN:+-+-+- VERIFY:-+-+-+ WRAP:-+-+--
        WRAP_TEMPLATE:-+-+-- TRUSTED:?+?+?+ WRAP_WITH_TRUSTED:+-+-+- UNWRAP:+-+--- UNWRAP_TEMPLATE:+-+---
        SENSITIVE:+-+-+- ALWAYS_SENSITIVE:r-r--- EXTRACTABLE:+?+?+? NEVER_EXTRACTABLE:r-r--- MODULUS_BITS:---+--
        PUBLIC_EXPONENT:---+-- EC_PARAMS:-+---- CHECK_VALUE:rrrr-- PARAMETER_SET:----++""",
    ),
    "generate": Table(
        SECRETS,
        """LOCAL:rrr ENCRYPT:++- DECRYPT:++- DERIVE:+++ SIGN:+++ VERIFY:+++ WRAP:++- WRAP_TEMPLATE:++- TRUSTED:++?
        WRAP_WITH_TRUSTED:+++ UNWRAP:++- UNWRAP_TEMPLATE:++- SENSITIVE:+++ ALWAYS_SENSITIVE:--- EXTRACTABLE:+++
        NEVER_EXTRACTABLE:rrr VALUE_LEN:+?+ CHECK_VALUE:rrr""",
    ),
    "create": Table(
        (*PAIRS[:4], *SECRETS),
        """LOCAL:rrrrrrr ENCRYPT:---+++- DECRYPT:--+-++- DERIVE:+++++++ SIGN:+-+-+++ VERIFY:-+-++++ WRAP:---+++-
        WRAP_TEMPLATE:-+-+++- TRUSTED:?+?+++? WRAP_WITH_TRUSTED:+-+-+++ UNWRAP:--+-++- UNWRAP_TEMPLATE:+-+-++-
        SENSITIVE:+-+-+++ ALWAYS_SENSITIVE:r-r-rrr EXTRACTABLE:+?+?+++ NEVER_EXTRACTABLE:r-r-rrr MODULUS:--++---
        PRIME_1:--+---- PRIME_2:--+---- COEFFICIENT:--+---- EXPONENT_1:--+---- EXPONENT_2:--+----
        PRIVATE_EXPONENT:--+---- PUBLIC_EXPONENT:--++--- EC_PARAMS:++----- EC_POINT:-+----- VALUE:+---+++
        VALUE_LEN:-----?- CHECK_VALUE:rrrrrrr""",
    ),
    "unwrap": Table(
        (EC_PRIVATE, RSA_PRIVATE, *SECRETS),
        """LOCAL:rrrrr ENCRYPT:--++- DECRYPT:-+++- DERIVE:+++++ SIGN:+++++ VERIFY:--+++ WRAP:--++- UNWRAP:-+++-
        SENSITIVE:+++++ EXTRACTABLE:+++++ NEVER_EXTRACTABLE:rrrrr ALWAYS_SENSITIVE:rrrrr CHECK_VALUE:rrrrr""",
    ),
    "derive": Table(
        SECRETS,
        """LOCAL:rrr ENCRYPT:++- DECRYPT:++- DERIVE:+++ SIGN:+++ VERIFY:+++ WRAP:++- UNWRAP:++- SENSITIVE:???
        EXTRACTABLE:+++ NEVER_EXTRACTABLE:rrr ALWAYS_SENSITIVE:rrr VALUE_LEN:+?+ CHECK_VALUE:rrr""",
    ),
}
READ = Table(
    (*PAIRS, *SECRETS),
    """LOCAL:+++++++++ ENCRYPT:---+--++- DECRYPT:--+---++- DERIVE:++++--+++ SIGN:+-+-+-+++ SIGN_RECOVER:--+------
    VERIFY:-+-+-++++ VERIFY_RECOVER:---+----- WRAP:---+--++- WRAP_TEMPLATE:-+-+--++- TRUSTED:-+-+-++++
    WRAP_WITH_TRUSTED:+-+-+-+++ UNWRAP:--+---++- UNWRAP_TEMPLATE:+-+---++- SENSITIVE:+-+-+-+++ EXTRACTABLE:+-+-+-+++
    NEVER_EXTRACTABLE:+-+-+?+++ ALWAYS_SENSITIVE:+?+?+?+++ MODULUS:--++----- MODULUS_BITS:---+-----
    PRIME_1:--s------ PRIME_2:--s------ COEFFICIENT:--s------ EXPONENT_1:--s------ EXPONENT_2:--s------
    PRIVATE_EXPONENT:--s------ PUBLIC_EXPONENT:--++----- EC_PARAMS:++------- EC_POINT:-+------- VALUE:s-----sss
    VALUE_LEN:------+-+ CHECK_VALUE:++++--++- PARAMETER_SET:----++---""",
)


def cells_of(table: Table, kind: Kind) -> Iterator[tuple[str, str]]:
    """Yield the attributes of a column with their cells."""
    rows = dict(word.split(":") for word in table.cells.split())
    for name in dict.fromkeys((*EVERYWHERE, *FLAGS, *PARTS, *rows)):
        yield name, rows[name][table.columns.index(kind)] if name in rows else "+" if name in EVERYWHERE else "-"


def big_endian(number: int) -> bytes:
    return number.to_bytes((number.bit_length() + 7) // 8)


EC_KEY = ec.generate_private_key(ec.SECP256R1())
POINT = EC_KEY.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
RSA_KEY = rsa.generate_private_key(65537, 2048).private_numbers()
RSA_NUMBERS = (RSA_KEY.d, RSA_KEY.p, RSA_KEY.q, RSA_KEY.dmp1, RSA_KEY.dmq1, RSA_KEY.iqmp)
# A value that fits each attribute; the others are flags, and true.
VALUES: dict[str, object] = {
    **dict(zip(RSA_PARTS, map(big_endian, RSA_NUMBERS), strict=True)),
    "LABEL": "label",
    "ID": b"id",
    "TOKEN": False,
    "TRUSTED": False,  # only an admin makes it true
    "WRAP_TEMPLATE": b"",
    "UNWRAP_TEMPLATE": b"",
    "CHECK_VALUE": b"abc",
    "MODULUS": big_endian(RSA_KEY.public_numbers.n),
    "MODULUS_BITS": 2048,
    "PUBLIC_EXPONENT": b"\1\0\1",
    "EC_PARAMS": P256,
    "EC_POINT": POINT,
    "VALUE": bytes(range(1, 25)),
    "VALUE_LEN": 24,
    "PARAMETER_SET": 1,
}
TO_GENERATE = {
    EC_PUBLIC: ("EC_PARAMS",),
    RSA_PUBLIC: ("MODULUS_BITS", "PUBLIC_EXPONENT"),
    ML_DSA_PUBLIC: ("PARAMETER_SET",),
    AES: ("VALUE_LEN",),
    GENERIC: ("VALUE_LEN",),
}
TO_CREATE = {
    EC_PRIVATE: ("EC_PARAMS", "VALUE"),
    EC_PUBLIC: ("EC_PARAMS", "EC_POINT"),
    RSA_PRIVATE: ("MODULUS", "PUBLIC_EXPONENT", *RSA_PARTS[:3]),
    RSA_PUBLIC: ("MODULUS", "PUBLIC_EXPONENT"),
    **dict.fromkeys(SECRETS, ("VALUE",)),
}
GENERATORS = {
    KeyType.EC: M.EC_KEY_PAIR_GEN,
    KeyType.RSA: M.RSA_PKCS_KEY_PAIR_GEN,
    KeyType.ML_DSA: 0x8000_001C,
    KeyType.AES: M.AES_KEY_GEN,
    KeyType.DES3: M.DES3_KEY_GEN,
    KeyType.GENERIC_SECRET: M.GENERIC_SECRET_KEY_GEN,
}
WRAP = 0x8000_210A


def template_of(kind: Kind, *names: str) -> dict[int, object]:
    values = {**VALUES, "CLASS": int(kind[0]), "KEY_TYPE": int(kind[1])}
    return {NUMBERS[name]: values.get(name, True) for name in ("CLASS", "KEY_TYPE", *names)}


def maker(program: Program, call: str, kind: Kind) -> tuple[Callable[[Template], int], dict[int, object]]:
    """Return a function that makes a key from a template, and the least template that it takes."""
    generator = GENERATORS[kind[1]]
    least = template_of(kind, *TO_GENERATE.get(kind, ()))
    if call == "generate":
        return lambda template: program.generate_key(generator, template), least
    if call == "generate pair" and kind[0] is ObjectClass.PUBLIC_KEY:
        return lambda template: program.generate_key_pair(generator, template, {})[0], least
    if call == "generate pair":
        other = (ObjectClass.PUBLIC_KEY, kind[1])
        public = template_of(other, *TO_GENERATE[other])
        return lambda template: program.generate_key_pair(generator, public, template)[1], least
    if call == "create":
        return program.create, template_of(kind, *TO_CREATE[kind])
    if call == "derive":
        base = program.create(template_of(EC_PRIVATE, *TO_CREATE[EC_PRIVATE], "DERIVE"))
        return lambda template: program.derive(base, M.ECDH1_DERIVE, template, Ecdh(0x8000_0006, b"", POINT)), least

    wrapping = program.create(template_of(AES, "VALUE", "WRAP", "UNWRAP"))
    wrapped = program.wrap(wrapping, WRAP, program.create(template_of(kind, *TO_CREATE[kind])))
    return lambda template: program.unwrap(wrapping, WRAP, wrapped, template), template_of(kind)


def answer(make: Callable[[Template], int], template: Template) -> str:
    """Return the cell that the module's answer stands for."""
    try:
        make(template)
    except HsmError as error:
        return "r" if error.code is ReturnCode.ATTRIBUTE_READ_ONLY else "-"
    return "+"


def findings(module: Module) -> set[tuple[str, str]]:
    rows = {"unsupported-attribute", "doubtful-attribute", "missing-attribute", "secret-usage"}
    return {use[:2] for use in read_uses(module.daemon.home) if use.name in rows}


def name_of(value: object) -> str | None:
    return f"{value[1].name} {value[0].name}" if isinstance(value, tuple) else None


@pytest.fixture
def strict(start) -> Program:
    return start(HSMBRIDGE_AS_AWS="true")


@pytest.fixture(autouse=True)
def no_uses(module: Module) -> None:
    clear_uses(module.daemon.home)


COLUMNS = [(call, kind) for call, table in TABLES.items() for kind in table.columns]


@pytest.mark.parametrize(("call", "kind"), COLUMNS, ids=name_of)
def test_templates(strict, call, kind):
    make, least = maker(strict, call, kind)
    wrong = {}
    for name, cell in cells_of(TABLES[call], kind):
        # An attribute that recovers data must come with the one that it equals.
        template = {**least, **template_of(kind, name, name.removesuffix("_RECOVER"))}
        found = answer(make, template)
        is_refused_too = (cell, found) == ("-", "r")
        if found != cell.replace("?", "+") and not is_refused_too:
            wrong[name] = found
    assert wrong == {}


@pytest.mark.parametrize(("call", "kind"), COLUMNS, ids=name_of)
def test_mandatory_attributes(strict, call, kind):
    make, least = maker(strict, call, kind)
    optional = {A.CLASS, A.KEY_TYPE} if call.startswith("generate") else {NUMBERS["PRIME_1"], NUMBERS["PRIME_2"]}
    for missing in least.keys() - optional:
        with refused(ReturnCode.TEMPLATE_INCOMPLETE):
            make({number: value for number, value in least.items() if number != missing})
    assert make({number: value for number, value in least.items() if number not in optional})


@pytest.mark.parametrize(("call", "kind"), COLUMNS, ids=name_of)
def test_defaults(module, strict, call, kind):
    make, least = maker(strict, call, kind)
    key = make(least)
    true = {"PRIVATE", "MODIFIABLE", "DESTROYABLE", "SENSITIVE", "EXTRACTABLE"}
    if call == "generate":
        true |= {"SIGN", "VERIFY"}

    for name, cell in cells_of(READ, kind):
        if cell == "+" and name in {*true, *FLAGS, "TOKEN", "TRUSTED", "WRAP_WITH_TRUSTED"} and "RECOVER" not in name:
            assert key in strict.find({NUMBERS[name]: name in true}), name
    assert findings(module) == set()


@pytest.mark.parametrize("kind", READ.columns, ids=name_of)
def test_reads(module, strict, kind):
    make, least = maker(strict, "generate" if kind in SECRETS else "generate pair", kind)
    key = make(least)
    cells = {0: "+", ReturnCode.ATTRIBUTE_TYPE_INVALID: "-", ReturnCode.ATTRIBUTE_SENSITIVE: "s"}
    expected = {name: cell for name, cell in cells_of(READ, kind) if cell != "?"}
    assert {name: cells[strict.try_read(key, NUMBERS[name])] for name in expected} == expected
    assert findings(module) == set()


@pytest.mark.parametrize(("call", "kind"), [("generate pair", EC_PRIVATE), ("derive", AES)], ids=name_of)
def test_some_keys_are_always_sensitive(strict, call, kind):
    make, least = maker(strict, call, kind)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        make({**least, A.SENSITIVE: False})


def test_the_default_mode_accepts_and_names_what_the_tables_lack(module, program):
    make, least = maker(program, "generate pair", RSA_PRIVATE)
    key = make({**least, A.MODULUS_BITS: 2048})
    assert program.try_read(key, A.MODULUS_BITS) == 0

    make, least = maker(program, "generate", GENERIC)
    make({**least, A.ENCRYPT: False})

    make, least = maker(program, "derive", AES)
    key = make({A.KEY_TYPE: int(KeyType.AES), A.VALUE_LEN: 16})
    assert program.sign(key, M.AES_CMAC, b"data")

    assert findings(module) == {
        ("unsupported-attribute", "CKA_MODULUS_BITS of generated RSA private keys"),
        ("doubtful-attribute", "CKA_ENCRYPT of generated generic secrets"),
        ("missing-attribute", "CKA_CLASS of derived keys"),
        ("secret-usage", "no CKA_SIGN"),
    }


@pytest.mark.parametrize("call", ["generate pair", "create"])
@pytest.mark.parametrize("kind", [EC_PUBLIC, RSA_PUBLIC], ids=name_of)
@pytest.mark.parametrize(
    ("name", "value"), [("EXTRACTABLE", True), ("EXTRACTABLE", False), ("SENSITIVE", False), ("SIGN", False)]
)
def test_a_public_key_takes_the_flags_that_cloudhsm_cli_shows(module, strict, call, kind, name, value):
    make, least = maker(strict, call, kind)
    make({**least, NUMBERS[name]: value})

    ((row, detail),) = findings(module)
    assert row == "doubtful-attribute"
    assert detail.startswith(f"CKA_{name} of ")


def test_a_template_that_is_refused_anyway_is_no_finding(module, program):
    make, least = maker(program, "generate pair", EC_PRIVATE)
    with refused(ReturnCode.TEMPLATE_INCONSISTENT):
        make({**least, A.ENCRYPT: True})
    assert findings(module) == set()


@pytest.mark.parametrize("call", TABLES)
def test_a_value_that_only_older_tables_forbid_is_a_note(module, strict, call):
    def noted() -> set[str]:
        notes = [each for each in report_of(read_uses(module.daemon.home))["notes"] if "default-only" in each["row"]]
        return {detail.split()[0] for note in notes for detail in note["details"]}

    make, least = maker(strict, call, TABLES[call].columns[0])
    make({**least, A.MODIFIABLE: True, A.DESTROYABLE: True})
    assert noted() == set()

    make({**least, A.MODIFIABLE: False, A.DESTROYABLE: False})
    assert noted() == ({"CKA_MODIFIABLE", "CKA_DESTROYABLE"} if call == "derive" else {"CKA_MODIFIABLE"})
