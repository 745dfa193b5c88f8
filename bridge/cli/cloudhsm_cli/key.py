"""``key``: the group, and ``list``, ``delete``, ``set-attribute``, ``share`` and ``unshare``."""

from __future__ import annotations

import re

import click

from bridge.cli.cloudhsm_cli import key_files, key_generate, key_wrap, replicate
from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, filter_option, role_option
from bridge.cli.formats.json import brief_key, key_json, parse_value, reference
from bridge.cli.session.findings import note_finding
from bridge.cli.session.login import aws_login_role, session_with_login
from bridge.cli.terminal.options import Decorator, options
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.errors import NO_FINDING
from bridge.engine.model.quorum import Approval
from bridge.engine.operations.search import describe_keys

_PAGE_SIZE = 10

key = group(
    "key",
    "Make, change and delete keys, with JSON output.",
    key_generate.symmetric,
    key_generate.pair,
    key_wrap.wrap,
    key_wrap.unwrap,
    key_files.import_,
    key_files.generate_file,
    replicate.key,
)


@key.command("list")
@filter_option(required=False, text="key-reference=0x... or attr.NAME=VALUE; further terms may follow.")
@click.option("--max-items", type=click.IntRange(min=1), default=_PAGE_SIZE, show_default=True, help="Keys per page.")
@click.option("--starting-token", metavar="TOKEN", help="The next_token of the previous page.")
@click.option("-v", "--verbose", is_flag=True, help="Print all details: owner, shares, quorum, attributes.")
def list_(filter: KeyFilter, max_items: int, starting_token: str | None, verbose: bool) -> dict[str, object]:
    """List your own keys, keys shared with you, and all public keys.

    It prints JSON, a page at a time. For a table of all keys, use `keys`, which cloudhsm-cli lacks.

    Here, next_token is the reference of the page's last key. With AWS, it is the number of keys to skip.
    --starting-token takes both.

    Example:
      hsmbridge key list --filter attr.class=private-key attr.sign=true --verbose
    """
    with session_with_login(Role.CRYPTO_USER) as session:
        if verbose and aws_login_role() is Role.ADMIN:
            note_finding(session, "details-for-admin")

        matching = filter.all(session)
        start = _page_start(starting_token, matching)
        page = matching[start : start + max_items]

        keys = describe_keys(session, page)
        if verbose:
            partial = session.partial_keys(page)
            described = [key_json(key, partial) for key in keys]
        else:
            described = [brief_key(key) for key in keys]

    data: dict[str, object] = {
        "matched_keys": described,
        "total_key_count": len(matching),
        "returned_key_count": len(keys),
    }
    if start + max_items < len(matching):
        data["next_token"] = reference(page[-1])
    return data


def _page_start(token: str | None, matching: list[int]) -> int:
    """Return the index after the key whose reference is the token. That key may have been deleted.

    A decimal token is the number of keys to skip, as AWS's tokens are (user guide, "cloudhsm_cli-key-list").
    """
    if token is None:
        return 0
    if re.fullmatch("[0-9]{1,9}", token):
        return int(token)

    try:
        last = int(token, 16)
    except ValueError:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"{token!r} is not the next_token of a page.", finding=NO_FINDING
        ) from None
    return sum(handle <= last for handle in matching)


@key.command("delete")
@filter_option()
def delete(filter: KeyFilter) -> dict[str, str]:
    """Delete a key permanently."""
    with session_with_login(Role.CRYPTO_USER) as session:
        session.destroy(filter.one(session))
    return {"message": "Key deleted successfully"}


@key.command("set-attribute")
@filter_option()
@click.option("--name", required=True, help="Attribute to change, such as label or sign.")
@click.option("--value", required=True, help="New value: text, true or false, or hexadecimal digits.")
@click.option("--as-admin", is_flag=True, help="Log in as the admin, who can set trusted, and nothing else.")
@approval_option()
def set_attribute(
    filter: KeyFilter, name: str, value: str, approval: Approval | None, as_admin: bool = False
) -> object:
    """Change an attribute of a key.

    Only an admin can set trusted, on anybody's key: add --as-admin. The owner changes the other attributes.

    You can set wrap-template and unwrap-template only while they are empty. Write NAME=VALUE,NAME=VALUE; AWS does not
    document its notation.

    Example:
      hsmbridge key set-attribute --filter attr.label=signer --name label --value old-signer
      hsmbridge key set-attribute --as-admin --filter attr.label=kek --name trusted --value true
    """
    attribute, new = parse_value(name, value)
    role = Role.ADMIN if as_admin else Role.CRYPTO_USER

    with session_with_login(role, only=as_admin) as session:
        handle = filter.one(session)
        session.set_attributes(handle, {attribute: new}, approval=approval)
    return {"message": "Attribute set successfully"}


def _share_options(text: str) -> Decorator:
    """Add the options of ``share`` and ``unshare``. The role applies to both the named user and the caller."""
    username = click.option("--username", required=True, metavar="NAME", help=text)
    return options(filter_option(), username, role_option(Role.CRYPTO_USER), approval_option())


@key.command("share")
@_share_options("The crypto user who may use the key from now on.")
def share(filter: KeyFilter, username: str, role: Role, approval: Approval | None) -> dict[str, str]:
    """Share a key with another crypto user. Only you, its owner, can change or delete it."""
    with session_with_login(role) as session:
        session.share(filter.one(session), username, approval=approval)
    return {"message": "Key shared successfully"}


@key.command("unshare")
@_share_options("The crypto user who may no longer use the key.")
def unshare(filter: KeyFilter, username: str, role: Role, approval: Approval | None) -> dict[str, str]:
    """Stop sharing a key with another crypto user."""
    with session_with_login(role) as session:
        session.unshare(filter.one(session), username, approval=approval)
    return {"message": "Key unshared successfully"}
