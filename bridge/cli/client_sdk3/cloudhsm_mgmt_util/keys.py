"""Commands of ``cloudhsm_mgmt_util`` for keys."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping

import click

from bridge.cli.client_sdk3.attributes import attribute_of, listing, parse, written
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import Management
from bridge.cli.client_sdk3.hsm_info import owner_text, user_of
from bridge.cli.client_sdk3.syntax import Command, Given, Misused
from bridge.engine import KeyInfo, Role
from bridge.engine.key_search import describe_keys

KEY, USER, FILE = "key-handle", "user-id", "file"
_ATTRIBUTE, _VALUE, _HASH, _SHARE = "attribute", "value", "key-hash 0|1", "share 1|unshare 0"


def _find_all(tool: Management, given: Given) -> None:
    number, hashed = given.number(USER), _switch(given, _HASH)

    def keys(server: Server) -> str:
        user = user_of(server.session, number)
        every = describe_keys(server.session, server.session.find({}))
        found = [key for key in every if user.role is Role.CRYPTO_USER and user.name in (key.owner, *key.shared_with)]
        marked = ",".join(f"{key.handle}{'(s)' if key.shared_with else '(o)'}" for key in found)
        digest = f"Key Hash:\n{_digest(every)}\n\n" if hashed and found else ""
        return (
            f"Keys on server {server}:\nNumber of keys found {len(found)}\n"
            f"number of keys matched from start index 0::{len(found)}\n{marked}\n{digest}"
            f"findAllKeys success on server {server}\n\n"
        )

    tool.report("findAllKeys", keys, given.get(FILE))


def _digest(keys: Iterable[KeyInfo]) -> str:
    """Return a hash that is equal where all keys, their owners and those who share them are."""
    known = [(key.handle, key.owner, sorted(key.shared_with)) for key in keys]
    return hashlib.sha256(repr(known).encode()).hexdigest()


def _info(tool: Management, given: Given) -> None:
    handle = given.number(KEY)

    def info(server: Server) -> str:
        key = server.session.info(handle)
        return f"Key Info on server {server}:\n\n\tToken/Flash Key,\n{owner_text(server.session, key)}"

    tool.report("getKeyInfo", info, given.get(FILE))


def _get(tool: Management, given: Given) -> None:
    handle, number = given.number(KEY), given.number(_ATTRIBUTE)
    tool.report(
        "getAttribute",
        lambda server: f"\nAttribute Value on server {server}:\n{written(server.session.info(handle), number)}",
        given.get(FILE),
    )


def _set(tool: Management, given: Given) -> None:
    handle, attribute = given.number(KEY), attribute_of(given.number(_ATTRIBUTE))
    template = {attribute: parse(attribute, given[_VALUE])}
    if tool.confirmed():
        tool.each("setAttribute", lambda server: server.session.set_attributes(handle, template))


def _share(tool: Management, given: Given) -> None:
    handle, number, shares = given.number(KEY), given.number(USER), _switch(given, _SHARE)

    def share(server: Server) -> None:
        name = user_of(server.session, number).name
        (server.session.share if shares else server.session.unshare)(handle, name)

    if tool.confirmed():
        tool.each("shareKey", share)


def _switch(given: Given, name: str) -> bool:
    if given[name] not in ("0", "1"):
        raise Misused(f"{name}: {given[name]!r} is neither.")
    return given[name] == "1"


COMMANDS: Mapping[str, Command[Management]] = {
    "findAllKeys": Command(_find_all, "List the keys that a user owns or shares.", f"<{USER}> <{_HASH}> [<{FILE}>]"),
    "getKeyInfo": Command(_info, "Show who owns a key, and who may use it.", f"[-k] <{KEY}> [<{FILE}>]"),
    "getAttribute": Command(_get, "Show an attribute of a key, or with 512 all.", f"<{KEY}> <{_ATTRIBUTE}> [<{FILE}>]"),
    "setAttribute": Command(_set, "Change an attribute of a key.", f"<{KEY}> <{_ATTRIBUTE}> <{_VALUE}>"),
    "listAttributes": Command(lambda tool, given: click.echo(listing(), nl=False), "List the numbers of attributes."),
    "shareKey": Command(_share, "Share a key with another CU, or stop it.", f"<{KEY}> <{USER}> <{_SHARE}>"),
}
