"""Commands of ``key_mgmt_util`` that find, describe, change and delete keys."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

import click

from bridge.cli.client_sdk3.attributes import ALL, attribute_table, format_attributes
from bridge.cli.client_sdk3.hsm_info import owner_text, user_by_number
from bridge.cli.client_sdk3.key_mgmt_util.tool import SUCCESS, KeyTool, cluster_status, error_status, with_status
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError, read_text
from bridge.engine import Attribute, HsmError, KeyInfo, ObjectClass, ReturnCode
from bridge.engine.keys.attributes import Value
from bridge.engine.operations.search import describe_keys
from bridge.text import hex_bytes


def _search_template(args: Arguments) -> dict[Attribute, Value]:
    wanted: dict[Attribute, Value] = {}
    if "-c" in args:
        wanted[Attribute.CLASS] = args.number("-c")
    if "-t" in args:
        wanted[Attribute.KEY_TYPE] = args.number("-t")
    if "-l" in args:
        wanted[Attribute.LABEL] = args["-l"]
    if "-id" in args:
        wanted[Attribute.ID] = os.fsencode(args["-id"])
    if "-sess" in args:
        wanted[Attribute.TOKEN] = args.number("-sess") == 0
    if "-kcv" in args:
        wanted[Attribute.CHECK_VALUE] = _parse_hex(args["-kcv"])
    if "-m" in args:
        # The file may come from getAttribute, which writes the attribute's name first.
        _, _, modulus = read_text(Path(args["-m"])).rpartition("MODULUS")
        wanted[Attribute.MODULUS] = _parse_hex(modulus)

    return wanted


def _find(tool: KeyTool, args: Arguments) -> str:
    found = tool.session.find(_search_template(args))
    if names := [user_by_number(tool.session, number).name for number in args.numbers("-u")]:
        keys = describe_keys(tool.session, found)
        found = [key.handle for key in keys if all(_may_use(key, name) for name in names)]

    count = f"\n\tTotal number of keys present: {len(found)}\n"
    if not found:
        return count

    handles = ", ".join(map(str, found))
    return (
        f"{count}\n\tNumber of matching keys from start index 0::{len(found) - 1}\n"
        f"\n\tHandles of matching keys:\n\t{handles}\n"
    )


def _parse_hex(text: str) -> bytes:
    try:
        return hex_bytes(text)
    except ValueError as error:
        raise CommandError(f"{text[:80]!r}: {error}.") from None


def _may_use(key: KeyInfo, name: str) -> bool:
    return key.attributes[Attribute.CLASS] == ObjectClass.PUBLIC_KEY or name in (key.owner, *key.shared_with)


def _find_one(tool: KeyTool, args: Arguments) -> str:
    handle = args.number("-k")
    tool.session.info(handle)  # refuses a key that the user cannot see
    tool.cluster.refresh()

    missing = error_status(HsmError(ReturnCode.OBJECT_HANDLE_INVALID, ""))
    answers = dict.fromkeys(range(len(tool.cluster.reachable_hsms())), missing)
    for node in tool.holders(handle):
        answers[node] = SUCCESS
    return cluster_status(answers)


def _info(tool: KeyTool, args: Arguments) -> str:
    key = tool.session.info(args.number("-k"))
    return owner_text(tool.session, key)


def _get(tool: KeyTool, args: Arguments) -> str:
    number = args.number("-a")
    key = tool.session.info(args.number("-o"))
    text = format_attributes(key, number)
    args.write("-out", text.encode())

    summary = ""
    if number == ALL:
        summary = f"got all attributes of size {len(text)} attr cnt {text.count('OBJ_ATTR')}\n"
    return f"\n{summary}Attributes dumped into {args['-out']} file\n"


def _set(tool: KeyTool, args: Arguments) -> None:
    if args.number("-a") != Attribute.TOKEN:
        raise CommandError("Only attribute 1 (token) can be set here; use cloudhsm_mgmt_util for others.")

    click.echo("\tThis attribute is defined as a boolean value.")
    if tool.terminal.choose("\tEnter the boolean attribute value (0 or 1):", "01") == "0":
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, "A persistent key cannot become a session key.")

    tool.session.set_attributes(args.number("-o"), {Attribute.TOKEN: True})


def _delete(tool: KeyTool, args: Arguments) -> None:
    handle = args.number("-k")
    tool.session.attributes(handle)  # refuse an unknown key while the status still lists every HSM

    tool.report_for(handle)
    tool.session.destroy(handle)


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "findKey": Command(
        with_status("Cfm3FindKey", _find, at_end=True),
        "List the keys that you can use, or only those that match.",
        "[-c <class>] [-t <key-type>] [-l <label>] [-id <key-id>] [-sess <0|1>] [-u <user-ids>] [-m <modulus-file>] "
        "[-kcv <check-value>]",
    ),
    "findSingleKey": Command(
        with_status("Cfm3FindKey", _find_one, status=False), "Show which HSMs have a key.", "-k <key-handle>"
    ),
    "getKeyInfo": Command(
        with_status("Cfm3GetKey", _info, status=False), "Show who owns a key, and who may use it.", "-k <key-handle>"
    ),
    "getAttribute": Command(
        with_status("Cfm3GetAttribute", _get, status=False, at_end=True),
        "Write an attribute of a key to a file, or all with -a 512.",
        "-o <key-handle> -a <attribute> -out <file>",
    ),
    "setAttribute": Command(
        with_status("Cfm3SetAttribute", _set), "Make a session key persistent.", "-o <key-handle> -a <attribute>"
    ),
    "listAttributes": Command(
        lambda tool, args: click.echo(attribute_table(), nl=False), "List the numbers of attributes."
    ),
    "deleteKey": Command(with_status("Cfm3DeleteKey", _delete), "Delete a key.", "-k <key-handle>"),
}
