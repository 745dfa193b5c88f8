"""Commands of ``cloudhsm_mgmt_util`` for keys."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping

import click

from bridge.cli.client_sdk3.attributes import attribute_by_number, attribute_table, format_attributes, parse
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import ManagementTool
from bridge.cli.client_sdk3.hsm_info import owner_text, user_by_number
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError
from bridge.engine import KeyInfo, Role
from bridge.engine.operations.search import describe_keys

KEY = "key-handle"
USER = "user-id"
FILE = "file"
_ATTRIBUTE = "attribute"
_VALUE = "value"
_HASH = "key-hash 0|1"
_SHARE = "share 1|unshare 0"


def _find_all(tool: ManagementTool, args: Arguments) -> None:
    number = args.number(USER)
    hashed = _parse_flag(args, _HASH)

    def keys(server: Server) -> str:
        user = user_by_number(server.session, number)
        every = describe_keys(server.session, server.session.find({}))
        found = [key for key in every if user.role is Role.CRYPTO_USER and user.name in (key.owner, *key.shared_with)]
        marked = ",".join(map(_marked_handle, found))

        digest = ""
        if hashed and found:
            digest = f"Key Hash:\n{_digest(every)}\n\n"

        return (
            f"Keys on server {server}:\nNumber of keys found {len(found)}\n"
            f"number of keys matched from start index 0::{len(found)}\n{marked}\n{digest}"
            f"findAllKeys success on server {server}\n\n"
        )

    tool.report("findAllKeys", keys, args.get(FILE))


def _marked_handle(key: KeyInfo) -> str:
    if key.shared_with:
        return f"{key.handle}(s)"
    return f"{key.handle}(o)"


def _digest(keys: Iterable[KeyInfo]) -> str:
    """Return a hash of all key handles, owners and shares, for comparing HSMs."""
    known = [(key.handle, key.owner, sorted(key.shared_with)) for key in keys]
    return hashlib.sha256(repr(known).encode()).hexdigest()


def _info(tool: ManagementTool, args: Arguments) -> None:
    handle = args.number(KEY)

    def info(server: Server) -> str:
        key = server.session.info(handle)
        return f"Key Info on server {server}:\n\n\tToken/Flash Key,\n{owner_text(server.session, key)}"

    tool.report("getKeyInfo", info, args.get(FILE))


def _get(tool: ManagementTool, args: Arguments) -> None:
    handle = args.number(KEY)
    number = args.number(_ATTRIBUTE)

    def value(server: Server) -> str:
        key = server.session.info(handle)
        return f"\nAttribute Value on server {server}:\n{format_attributes(key, number)}"

    tool.report("getAttribute", value, args.get(FILE))


def _set(tool: ManagementTool, args: Arguments) -> None:
    handle = args.number(KEY)
    attribute = attribute_by_number(args.number(_ATTRIBUTE))
    template = {attribute: parse(attribute, args[_VALUE])}

    if tool.confirm():
        tool.run_on_each("setAttribute", lambda server: server.session.set_attributes(handle, template))


def _share(tool: ManagementTool, args: Arguments) -> None:
    handle = args.number(KEY)
    number = args.number(USER)
    shares = _parse_flag(args, _SHARE)

    def share(server: Server) -> None:
        name = user_by_number(server.session, number).name
        if shares:
            server.session.share(handle, name)
        else:
            server.session.unshare(handle, name)

    if tool.confirm():
        tool.run_on_each("shareKey", share)


def _parse_flag(args: Arguments, name: str) -> bool:
    if args[name] not in ("0", "1"):
        raise CommandError(f"{name} must be 0 or 1, not {args[name]!r}.")
    return args[name] == "1"


COMMANDS: Mapping[str, Command[ManagementTool]] = {
    "findAllKeys": Command(_find_all, "List the keys that a user owns or shares.", f"<{USER}> <{_HASH}> [<{FILE}>]"),
    "getKeyInfo": Command(_info, "Show who owns a key, and who may use it.", f"[-k] <{KEY}> [<{FILE}>]"),
    "getAttribute": Command(_get, "Show an attribute of a key, or all with 512.", f"<{KEY}> <{_ATTRIBUTE}> [<{FILE}>]"),
    "setAttribute": Command(_set, "Change an attribute of a key.", f"<{KEY}> <{_ATTRIBUTE}> <{_VALUE}>"),
    "listAttributes": Command(
        lambda tool, args: click.echo(attribute_table(), nl=False), "List the numbers of attributes."
    ),
    "shareKey": Command(_share, "Share a key with another CU, or stop sharing it.", f"<{KEY}> <{USER}> <{_SHARE}>"),
}
