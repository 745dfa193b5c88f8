"""The tables of docs/reference/attributes.md. ``PYTHONPATH=tests python -m docs.attribute_tables`` prints them."""

import re
from collections.abc import Callable

from bridge.cli.formats.key_defaults import template
from bridge.engine.keys.attribute_rules import RULES, SECRET
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass
from bridge.engine.notations import FIELDS
from bridge.pkcs11.attributes import VENDOR_DEFINED, with_defaults
from support.docs.pages import text_of
from support.paths import ROOT

MEANINGS = {
    Attribute.LABEL: "the key's name and keystore alias",
    Attribute.ID: "an identifier of your choice",
    Attribute.TOKEN: "is persistent",
    Attribute.ENCRYPT: "may encrypt",
    Attribute.DECRYPT: "may decrypt",
    Attribute.SIGN: "may sign, or compute MACs",
    Attribute.VERIFY: "may verify",
    Attribute.WRAP: "may wrap other keys",
    Attribute.UNWRAP: "may unwrap other keys",
    Attribute.DERIVE: "may derive other keys",
    Attribute.EXTRACTABLE: "may be wrapped",
    Attribute.WRAP_WITH_TRUSTED: "only a trusted key may wrap it",
    Attribute.PRIVATE: "only its users see it; always true",
    Attribute.TRUSTED: "an admin has marked it as trusted",
    Attribute.SENSITIVE: "PKCS#11 cannot read its value; not for public keys",
    Attribute.MODIFIABLE: "its attributes may change",
    Attribute.DESTROYABLE: "may be deleted",
    Attribute.WRAP_TEMPLATE: "wraps only keys with these attributes",
    Attribute.UNWRAP_TEMPLATE: "gives unwrapped keys these attributes",
    Attribute.DERIVE_TEMPLATE: "gives derived keys these attributes",
    Attribute.CLASS: "secret, private or public",
    Attribute.KEY_TYPE: "the algorithm",
    Attribute.VALUE_LEN: "a secret key's length; bits in Java, otherwise bytes",
    Attribute.VALUE: "the bytes to import",
    Attribute.MODULUS_BITS: "RSA key size",
    Attribute.MODULUS: "RSA modulus",
    Attribute.PUBLIC_EXPONENT: "RSA exponent",
    Attribute.EC_PARAMS: "the curve",
    Attribute.EC_POINT: "EC public key",
    Attribute.PARAMETER_SET: "ML-DSA parameter set",
    Attribute.PUBLIC_KEY_INFO: "public key in DER",
    Attribute.CHECK_VALUE: "the key's checksum",
    Attribute.LOCAL: "was generated in the HSM",
    Attribute.NEVER_EXTRACTABLE: "was never extractable",
    Attribute.ALWAYS_SENSITIVE: "was always sensitive",
}
"""In the page's order."""

INTERNAL = {attribute for attribute in Attribute if attribute >= VENDOR_DEFINED}
"""No program or command can name these."""

JAVA_CONSTANTS = re.findall(r"(?m)^KeyAttribute (\w+):", text_of("tests/provider/api.txt"))

_RENAMED_IN_JAVA = {
    Attribute.CLASS: "OBJECT_CLASS",
    Attribute.VALUE_LEN: "SIZE",
    Attribute.PARAMETER_SET: "MLDSA_ALGORITHM",
}
_COMMAND_LINE_NAMES = {field.attribute: name for name, field in FIELDS.items()}


def _java_defaults(_: ObjectClass) -> Attributes:
    return {}  # the provider leaves them to the engine


def _pkcs11_defaults(kind: ObjectClass) -> Attributes:
    return with_defaults({}, kind)


def _command_line_defaults(kind: ObjectClass) -> Attributes:
    return template(kind, KeyType.AES if kind is SECRET else KeyType.RSA, "", {}, session=False)


def _default(attribute: Attribute, defaults: Callable[[ObjectClass], Attributes]) -> str:
    if attribute is Attribute.LABEL and defaults is _command_line_defaults:
        return "required"

    rule = RULES[attribute]
    classes = {kind for kind in rule.classes if defaults(kind).get(attribute, rule.default)}
    if not classes:
        return "false" if rule.kind is bool else "empty"

    assert rule.kind is bool
    return {rule.classes: "true", frozenset({SECRET}): "only secret keys"}[frozenset(classes)]


def _pkcs11_name(attribute: Attribute) -> str:
    """Return the name that the module's headers define: the standard's, or else the vendor's."""
    headers = "".join(file.read_text() for file in ROOT.glob("bridge/pkcs11/include/*.h"))
    return min(re.findall(rf"\bCKA_(?:CLOUDHSM_)?{attribute.name}\b", headers), key=len)


def _java_name(attribute: Attribute) -> str | None:
    name = _RENAMED_IN_JAVA.get(attribute, attribute.name)
    return name if name in JAVA_CONSTANTS else None


def _table(headings: list[str], rows: list[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(cells)} |" for cells in (headings, ["---"] * len(headings), *rows))


def table_of_defaults() -> str:
    rows = []
    for attribute, meaning in MEANINGS.items():
        if RULES[attribute].default is not None:
            star = "" if _java_name(attribute) else r"\*"
            values = [_default(attribute, each) for each in (_java_defaults, _pkcs11_defaults, _command_line_defaults)]
            rows.append([f"`{attribute.name}`{star}", meaning, *values])
    return _table(["attribute", "meaning", "Java", "PKCS#11", "command line"], rows)


def table_of_names() -> str:
    """Return the attributes that have no default."""
    rows = []
    for attribute, meaning in MEANINGS.items():
        if RULES[attribute].default is None:
            names = (_java_name(attribute), _pkcs11_name(attribute), _COMMAND_LINE_NAMES.get(attribute))
            rows.append([meaning, *(f"`{name}`" if name else "" for name in names)])
    return _table(["meaning", "Java", "PKCS#11", "command line"], rows)


if __name__ == "__main__":
    print(table_of_defaults(), table_of_names(), sep="\n\n")
