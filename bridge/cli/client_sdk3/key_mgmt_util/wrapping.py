"""Commands of ``key_mgmt_util`` that wrap and unwrap keys.

A file begins with a mark. After it come, in MessagePack, the attributes of the key and the wrapped key, so that a key
that is unwrapped has the attributes that it had. AWS has not published its own form of this header.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import msgpack

from bridge.cli.client_sdk3.key_mgmt_util.generating import PLACE, USES, new_key, users
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, answer, call
from bridge.cli.client_sdk3.syntax import Command, Given, Misused
from bridge.cli.file_io import read, write
from bridge.cli.mechanisms.wrapping import WRAPPINGS, Wrapping
from bridge.contract import records
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.attributes import RULES, Attributes, Origin, parse
from bridge.engine.parameters import Parameter

_MARK = b"hsmbridge wrapped key 1\n"

_MECHANISMS = {
    4: "aes-pkcs5-pad",
    5: "aes-no-pad",
    6: "aes-zero-pad",
    7: "rsa-aes",
    8: "rsa-oaep",
    10: "aes-gcm",
    11: "cloudhsm-aes-gcm",
    12: "rsa-pkcs",
}
"""By number: the name in cloudhsm-cli."""
_HASHES = {2: "sha1", 3: "sha256", 4: "sha384", 5: "sha512", 6: "sha224"}

_KEPT = (
    *(Attribute.CLASS, Attribute.KEY_TYPE, Attribute.ID),
    *(name for name, rule in RULES.items() if rule.origin is Origin.CALLER and rule.kind in (bool, str, tuple)),
)
"""What a header holds: all that whoever makes a key chooses, but for its size."""

_OPTIONS = "[-m <mechanism>] [-t <hash>] [-aad <file>] [-tag_size <bytes>] [-noheader] [-iv_file <file>]"


def _mechanism(given: Given) -> Wrapping:
    number = given.number("-m") if "-m" in given else 4
    if number not in _MECHANISMS:
        raise Misused(f"There is no mechanism {number}; there are {', '.join(map(str, _MECHANISMS))}.")
    return WRAPPINGS[_MECHANISMS[number]]


def _parameter(given: Given, wrapping: Wrapping, iv: bytes = b"") -> Parameter | None:
    """Return the parameter of a mechanism."""
    if wrapping in (WRAPPINGS["aes-gcm"], WRAPPINGS["cloudhsm-aes-gcm"]):
        aad = read(Path(given["-aad"])).hex() if "-aad" in given else None
        return wrapping.parameter(aad, 8 * (given.number("-tag_size") if "-tag_size" in given else 16), iv.hex())
    if wrapping in (WRAPPINGS["rsa-aes"], WRAPPINGS["rsa-oaep"]):
        number = given.number("-t") if "-t" in given else 3
        if number not in _HASHES:
            raise Misused(f"There is no hash {number}; there are {', '.join(map(str, _HASHES))}.")
        return wrapping.parameter(_HASHES[number], f"mgf1-{_HASHES[number]}")
    return wrapping.parameter()


def _wrap(tool: KeyTool, given: Given) -> str:
    wrapping, handle = _mechanism(given), given.number("-k")
    wrapped = tool.session.wrap(given.number("-w"), wrapping.mechanism, handle, _parameter(given, wrapping))
    if "-noheader" in given:
        if "-iv_file" in given:
            write(Path(given["-iv_file"]), wrapped[: wrapping.iv_bytes])
        content = wrapped[wrapping.iv_bytes :]
    else:
        known = tool.session.attributes(handle)
        header = records.attributes_to_wire((name, known[name]) for name in _KEPT if name in known)
        content = _MARK + msgpack.packb((header, wrapped))
    write(Path(given["-out"]), content, private=True)
    return f'\n\tKey Wrapped.\n\n\tWrapped Key written to file "{given["-out"]}" length {len(content)}\n'


def _unwrap(tool: KeyTool, given: Given) -> str:
    wrapping, content = _mechanism(given), read(Path(given["-f"]))
    if "-noheader" in given:
        iv = read(Path(given["-iv_file"])) if "-iv_file" in given else b""
        attributes, wrapped = _chosen(tool, given), content
    else:
        attributes, whole = _opened(given["-f"], content)
        iv, wrapped = whole[: wrapping.iv_bytes], whole[wrapping.iv_bytes :]
    changed = {Attribute.TOKEN: "-sess" not in given}
    if "-nex" in given:
        changed[Attribute.EXTRACTABLE] = False
    by, new, parameter = given.number("-w"), {**attributes, **changed}, _parameter(given, wrapping, iv)
    handle = tool.session.unwrap(by, wrapping.mechanism, wrapped, new, parameter, shared_with=users(tool, given))
    return f"\n\tKey Unwrapped.  Key Handle: {tool.about(handle)}\n"


def _chosen(tool: KeyTool, given: Given) -> Attributes:
    """Return the attributes that options choose for a key without a header."""
    if missing := [option for option in ("-l", "-kc", "-kt") if option not in given]:
        raise Misused(f"A key without a header needs {missing[0]}.")
    kind = given.number("-kc"), given.number("-kt")
    if kind not in USES:
        raise HsmError(ReturnCode.TEMPLATE_INCONSISTENT, f"No key has the class {kind[0]} and the type {kind[1]}.")
    object_class, key_type = ObjectClass(kind[0]), KeyType(kind[1])
    facts: Attributes = {Attribute.CLASS: object_class, Attribute.KEY_TYPE: key_type}
    return new_key(tool, given, object_class, key_type, facts)


def _opened(path: str, content: bytes) -> tuple[Attributes, bytes]:
    """Return the attributes and the wrapped key of a file with a header."""
    try:
        if not content.startswith(_MARK):
            raise ValueError
        attributes, wrapped = msgpack.unpackb(content[len(_MARK) :])
        if not isinstance(attributes, dict) or not isinstance(wrapped, bytes):
            raise ValueError
    except (ValueError, TypeError, msgpack.UnpackException):
        raise HsmError(
            ReturnCode.WRAPPED_KEY_INVALID,
            f"{path} has no header of wrapKey, or a damaged one; for keys of other programs there is -noheader.",
        ) from None
    return parse(attributes), wrapped


_UNWRAP = call("Cfm3UnWrapKey", _unwrap)
_UNWRAP_BARE = call("Cfm2UnWrapWithTemplate3", _unwrap, before=("Cfm3CreateUnwrapTemplate2",))


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "wrapKey": Command(
        answer("Cfm2WrapKey", _wrap),
        "Write a key to a file, encrypted with another.",
        f"-k <key-handle> -w <wrapping-key> -out <file> {_OPTIONS}",
    ),
    "unWrapKey": Command(
        lambda tool, given: (_UNWRAP_BARE if "-noheader" in given else _UNWRAP)(tool, given),
        "Import a key that was encrypted with another.",
        f"-f <file> -w <wrapping-key> {_OPTIONS} [-nex] [-u <user-ids>] [-l <label>] [-kc <class>] [-kt <key-type>] "
        f"{PLACE}",
    ),
}
