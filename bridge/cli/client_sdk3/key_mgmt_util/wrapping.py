"""Commands of ``key_mgmt_util`` that wrap and unwrap keys.

A file starts with a mark, followed by the key's attributes and the wrapped key in MessagePack. So an unwrapped key gets
its attributes back. AWS has not published its own header format.
"""

from __future__ import annotations

from collections.abc import Mapping

import msgpack

from bridge.cli.client_sdk3.key_mgmt_util.generating import KEY_USAGE, STORAGE_OPTIONS, key_template, shared_users
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, with_status, without_status
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError
from bridge.cli.formats.mechanisms.wrapping import WRAPPINGS, Wrapping
from bridge.contract import value_encoding
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.keys.attribute_rules import RULES, Origin, parse
from bridge.engine.keys.attributes import Attributes
from bridge.engine.mechanisms.parameters import Parameter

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

_HEADER_ATTRIBUTES = (
    Attribute.CLASS,
    Attribute.KEY_TYPE,
    Attribute.ID,
    *(name for name, rule in RULES.items() if rule.origin is Origin.CALLER and rule.kind in (bool, str, tuple)),
)
"""Every attribute that a key's creator chooses, except its size."""

_OPTIONS = "[-m <mechanism>] [-t <hash>] [-aad <file>] [-tag_size <bytes>] [-noheader] [-iv_file <file>]"


def _mechanism(args: Arguments) -> Wrapping:
    number = args.number("-m", default=4)
    if number not in _MECHANISMS:
        raise CommandError(f"There is no mechanism {number}; there are {', '.join(map(str, _MECHANISMS))}.")
    return WRAPPINGS[_MECHANISMS[number]]


def _parameter(args: Arguments, wrapping: Wrapping, iv: bytes = b"") -> Parameter | None:
    if wrapping in (WRAPPINGS["aes-gcm"], WRAPPINGS["cloudhsm-aes-gcm"]):
        aad = None
        if "-aad" in args:
            aad = args.read("-aad").hex()
        tag_bits = 8 * args.number("-tag_size", default=16)
        return wrapping.parameter(aad, tag_bits, iv.hex())

    if wrapping in (WRAPPINGS["rsa-aes"], WRAPPINGS["rsa-oaep"]):
        number = args.number("-t", default=3)
        if number not in _HASHES:
            raise CommandError(f"There is no hash {number}; there are {', '.join(map(str, _HASHES))}.")
        return wrapping.parameter(_HASHES[number], f"mgf1-{_HASHES[number]}")

    return wrapping.parameter()


def _wrap(tool: KeyTool, args: Arguments) -> str:
    wrapping = _mechanism(args)
    handle = args.number("-k")
    wrapping_key = args.number("-w")
    parameter = _parameter(args, wrapping)
    wrapped = tool.session.wrap(wrapping_key, wrapping.mechanism, handle, parameter)

    if "-noheader" in args:
        if "-iv_file" in args:
            args.check_output("-out")
            args.write("-iv_file", wrapped[: wrapping.iv_bytes])
        content = wrapped[wrapping.iv_bytes :]
    else:
        known = tool.session.attributes(handle)
        header = value_encoding.attributes_to_wire((name, known[name]) for name in _HEADER_ATTRIBUTES if name in known)
        content = _MARK + msgpack.packb((header, wrapped))

    args.write("-out", content, private=True)
    return f'\n\tKey Wrapped.\n\n\tWrapped Key written to file "{args["-out"]}" length {len(content)}\n'


def _unwrap(tool: KeyTool, args: Arguments) -> str:
    wrapping = _mechanism(args)
    content = args.read("-f")

    if "-noheader" in args:
        iv = b""
        if "-iv_file" in args:
            iv = args.read("-iv_file")
        attributes = _attributes_from_options(tool, args)
        wrapped = content
    else:
        attributes, whole = _parse_header(args["-f"], content)
        iv = whole[: wrapping.iv_bytes]
        wrapped = whole[wrapping.iv_bytes :]

    template = {**attributes, Attribute.TOKEN: "-sess" not in args}
    if "-nex" in args:
        template[Attribute.EXTRACTABLE] = False

    wrapping_key = args.number("-w")
    parameter = _parameter(args, wrapping, iv)
    users = shared_users(tool, args)
    handle = tool.session.unwrap(wrapping_key, wrapping.mechanism, wrapped, template, parameter, shared_with=users)

    tool.report_for(handle)
    return f"\n\tKey Unwrapped.  Key Handle: {handle}\n"


def _attributes_from_options(tool: KeyTool, args: Arguments) -> Attributes:
    if missing := [option for option in ("-l", "-kc", "-kt") if option not in args]:
        raise CommandError(f"A key without a header needs {missing[0]}.")

    class_number = args.number("-kc")
    type_number = args.number("-kt")
    if (class_number, type_number) not in KEY_USAGE:
        raise HsmError(
            ReturnCode.TEMPLATE_INCONSISTENT,
            f"No key has the class {class_number} and the type {type_number}.",
            finding="unsupported-key",
        )

    object_class = ObjectClass(class_number)
    key_type = KeyType(type_number)
    facts: Attributes = {Attribute.CLASS: object_class, Attribute.KEY_TYPE: key_type}
    return key_template(tool, args, object_class, key_type, facts)


def _parse_header(path: str, content: bytes) -> tuple[Attributes, bytes]:
    """Return the attributes and the wrapped key of a file that ``wrapKey`` wrote."""
    try:
        if not content.startswith(_MARK):
            raise ValueError
        attributes, wrapped = msgpack.unpackb(content[len(_MARK) :])
        if not isinstance(attributes, dict) or not isinstance(wrapped, bytes):
            raise ValueError
    except ValueError, TypeError, msgpack.UnpackException:
        why = f"{path} has no wrapKey header, or a damaged one; for keys of other programs, use -noheader."
        raise HsmError(ReturnCode.WRAPPED_KEY_INVALID, why) from None
    return parse(attributes), wrapped


def _unwrap_with_status(tool: KeyTool, args: Arguments) -> None:
    if "-noheader" in args:
        run = with_status("Cfm2UnWrapWithTemplate3", _unwrap, before=("Cfm3CreateUnwrapTemplate2",))
    else:
        run = with_status("Cfm3UnWrapKey", _unwrap)
    run(tool, args)


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "wrapKey": Command(
        without_status("Cfm2WrapKey", _wrap),
        "Write a key to a file, encrypted with another.",
        f"-k <key-handle> -w <wrapping-key> -out <file> {_OPTIONS}",
    ),
    "unWrapKey": Command(
        _unwrap_with_status,
        "Import a key that was encrypted with another.",
        f"-f <file> -w <wrapping-key> {_OPTIONS} [-nex] [-u <user-ids>] [-l <label>] [-kc <class>] [-kt <key-type>] "
        f"{STORAGE_OPTIONS}",
    ),
}
