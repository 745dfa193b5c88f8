"""Commands of ``key_mgmt_util`` that find, describe, change and delete keys."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

import click

from bridge.cli.client_sdk3.attributes import ALL, listing, written
from bridge.cli.client_sdk3.hsm_info import owner_text, user_of
from bridge.cli.client_sdk3.key_mgmt_util.tool import SUCCESS, KeyTool, call, cluster_status, shown
from bridge.cli.client_sdk3.syntax import Command, Given, Misused, text_in
from bridge.cli.file_io import write
from bridge.engine import Attribute, HsmError, KeyInfo, ObjectClass, ReturnCode
from bridge.engine.attributes import Value
from bridge.engine.key_search import describe_keys
from bridge.text import hex_bytes


def _find(tool: KeyTool, given: Given) -> str:
    wanted: dict[Attribute, Value] = {}
    for option, attribute in (("-c", Attribute.CLASS), ("-t", Attribute.KEY_TYPE)):
        if option in given:
            wanted[attribute] = given.number(option)
    if "-l" in given:
        wanted[Attribute.LABEL] = given["-l"]
    if "-id" in given:
        wanted[Attribute.ID] = os.fsencode(given["-id"])
    if "-sess" in given:
        wanted[Attribute.TOKEN] = given.number("-sess") == 0
    if "-kcv" in given:
        wanted[Attribute.CHECK_VALUE] = _hexadecimal(given["-kcv"])
    if "-m" in given:
        wanted[Attribute.MODULUS] = _hexadecimal(text_in(Path(given["-m"])).rpartition("MODULUS")[2])
    found = tool.session.find(wanted)
    if names := [user_of(tool.session, number).name for number in given.numbers("-u")]:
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


def _hexadecimal(text: str) -> bytes:
    try:
        return hex_bytes(text)
    except ValueError as error:
        raise Misused(f"{text[:80]!r}: {error}.") from None


def _may_use(key: KeyInfo, name: str) -> bool:
    return key.attributes[Attribute.CLASS] == ObjectClass.PUBLIC_KEY or name in (key.owner, *key.shared_with)


def _find_one(tool: KeyTool, given: Given) -> str:
    handle = given.number("-k")
    tool.session.info(handle)
    tool.cluster.refresh()
    missing = shown(HsmError(ReturnCode.OBJECT_HANDLE_INVALID, ""))
    answers = dict.fromkeys(range(len(tool.cluster.reachable_hsms())), missing)
    return cluster_status(answers | dict.fromkeys(tool.holders(handle), (0, SUCCESS)))


def _info(tool: KeyTool, given: Given) -> str:
    return owner_text(tool.session, tool.session.info(given.number("-k")))


def _get(tool: KeyTool, given: Given) -> str:
    number = given.number("-a")
    text = written(tool.session.info(given.number("-o")), number)
    write(Path(given["-out"]), text.encode())
    all_of_them = f"got all attributes of size {len(text)} attr cnt {text.count('OBJ_ATTR')}\n"
    return f"\n{all_of_them if number == ALL else ''}Attributes dumped into {given['-out']} file\n"


def _set(tool: KeyTool, given: Given) -> None:
    if given.number("-a") != Attribute.TOKEN:
        raise Misused("Only 1, the token attribute, changes here; cloudhsm_mgmt_util changes others.")
    click.echo("\tThis attribute is defined as a boolean value.")
    if tool.terminal.choose("\tEnter the boolean attribute value (0 or 1):", "01") == "0":
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, "A session key becomes persistent, and no key the reverse.")
    tool.session.set_attributes(given.number("-o"), {Attribute.TOKEN: True})


def _delete(tool: KeyTool, given: Given) -> None:
    handle = given.number("-k")
    tool.session.attributes(handle)
    tool.session.destroy(tool.about(handle))


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "findKey": Command(
        call("Cfm3FindKey", _find, at_end=True),
        "List the keys that you can use, or those of them that fit.",
        "[-c <class>] [-t <key-type>] [-l <label>] [-id <key-id>] [-sess <0|1>] [-u <user-ids>] [-m <modulus-file>] "
        "[-kcv <check-value>]",
    ),
    "findSingleKey": Command(
        call("Cfm3FindKey", _find_one, status=False), "Show which HSMs have a key.", "-k <key-handle>"
    ),
    "getKeyInfo": Command(
        call("Cfm3GetKey", _info, status=False), "Show who owns a key, and who may use it.", "-k <key-handle>"
    ),
    "getAttribute": Command(
        call("Cfm3GetAttribute", _get, status=False, at_end=True),
        "Write an attribute of a key to a file, or with -a 512 all.",
        "-o <key-handle> -a <attribute> -out <file>",
    ),
    "setAttribute": Command(
        call("Cfm3SetAttribute", _set), "Make a session key persistent.", "-o <key-handle> -a <attribute>"
    ),
    "listAttributes": Command(lambda tool, given: click.echo(listing(), nl=False), "List the numbers of attributes."),
    "deleteKey": Command(call("Cfm3DeleteKey", _delete), "Delete a key.", "-k <key-handle>"),
}
