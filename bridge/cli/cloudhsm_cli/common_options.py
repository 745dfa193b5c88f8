"""Options that several cloudhsm-cli commands share, and key filters."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import click

from bridge.cli.formats.json import parse_assignments, parse_value
from bridge.cli.formats.token_files import read_approval
from bridge.cli.session.selection import tree_cli
from bridge.cli.terminal.options import Decorator, VariadicOption, file_option, options
from bridge.engine import Attribute, HsmError, KeyType, ReturnCode, Role, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.attributes import Attributes, Value
from bridge.engine.model.objects import describe
from bridge.engine.model.quorum import Approval

_MAX_LISTED = 5


def _callback(convert: Callable[[Any], Any]) -> Callable[[click.Context, click.Parameter, Any], Any]:
    return lambda _context, _parameter, value: convert(value)


def filter_option(name: str = "--filter", *, required: bool = True, text: str = "") -> Decorator:
    """Add ``--filter TERM...`` or a similar option, whose value is a :class:`KeyFilter`."""
    text = text or "key-reference=0x... or attr.NAME=VALUE; further terms may follow. Exactly one key must match."
    read = _callback(parse_filter)
    return click.option(name, cls=VariadicOption, required=required, metavar="TERM", callback=read, help=text)


def attributes_option(name: str, of: str, usage: str = "sign") -> Decorator:
    """Add ``--attributes NAME=VALUE...`` or a similar option, whose value is a template."""
    text = f"Attributes of {of}, such as {usage}=true id=0x01."
    return click.option(name, cls=VariadicOption, metavar="NAME=VALUE", callback=_callback(_parse_template), help=text)


def _parse_template(terms: Sequence[str]) -> Attributes:
    template = parse_assignments(terms)
    if Attribute.TOKEN in template and tree_cli():
        # AWS's text, which has no remedy: a key is persistent unless --session is given.
        raise HsmError(
            ReturnCode.TEMPLATE_INCONSISTENT,
            "Token key attribute cannot be supplied via optional attributes",
            finding="token-attribute",
        )
    return template


def approval_option(name: str = "--approval", what: str = "the operation") -> Decorator:
    """Add ``--approval FILE`` or a similar option, whose value is the signed token, or None."""
    text = f"Signed quorum token file that approves {what}."
    return file_option(name, text=text, callback=_callback(_optional_approval))


def _optional_approval(path: Path | None) -> Approval | None:
    if path is None:
        return None
    return read_approval(path)


def role_option(*roles: Role) -> Decorator:
    """Add ``--role``, whose value is a :class:`Role`: one of these, by default admin or crypto user."""
    names = [role.value for role in roles or (Role.ADMIN, Role.CRYPTO_USER)]
    return click.option(
        "--role", required=True, type=click.Choice(names), callback=_callback(Role), help="The user's role."
    )


user_options = options(
    click.option("--username", required=True, metavar="NAME", help="The user's name."), role_option()
)


def password_option(what: str, variable: str = "$HSMBRIDGE_NEW_PASSWORD") -> Decorator:
    """Add ``--password``."""
    return click.option("--password", metavar="PASSWORD", help=f"{what}. By default {variable}, or a prompt.")


class KeyFilter(NamedTuple):
    """A key filter: its ``terms`` as typed, the allowed ``handles`` (empty for any), and the required attributes."""

    terms: Sequence[str]
    handles: Sequence[int]
    template: Attributes

    def all(self, session: Session) -> list[int]:
        """Return the handles of the keys that match, in ascending order."""
        found = session.find(self.template)
        if self.template.get(Attribute.KEY_TYPE) == KeyType.EC:  # for AWS, Ed25519 keys have this type too
            edwards = session.find({**self.template, Attribute.KEY_TYPE: KeyType.EC_EDWARDS})
            found = sorted({*found, *edwards})
        if not self.handles:
            return found
        return [handle for handle in found if handle in self.handles]

    def one(self, session: Session) -> int:
        """Return the handle of the only matching key, as :meth:`all` finds it.

        Raises:
            HsmError: ``OBJECT_HANDLE_INVALID`` if no key matches; ``ARGUMENTS_BAD`` if several do.
        """
        matching = self.all(session)
        if len(matching) == 1:
            return matching[0]

        wanted = " ".join(self.terms)
        if not matching:
            raise HsmError(
                ReturnCode.OBJECT_HANDLE_INVALID,
                f"No key of this user matches {wanted}; `hsmbridge key list` lists them.",
            )
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"Key selection criteria matched {len(matching)} keys. Refine selection criteria to select a single key. "
            f"{wanted} matches {_key_names(session, matching)}: "
            "add a term, such as attr.class=private-key, or give a key-reference.",
            finding=NO_FINDING,
        )


def _key_names(session: Session, handles: Sequence[int]) -> str:
    names = []
    for handle in handles[:_MAX_LISTED]:
        label = str(session.attributes(handle)[Attribute.LABEL])
        names.append(describe(handle, label))

    text = ", ".join(names)
    if len(handles) > _MAX_LISTED:
        text += f" and {len(handles) - _MAX_LISTED} more"
    return text


def parse_filter(terms: Sequence[str]) -> KeyFilter:
    """Parse the terms of a filter, each ``key-reference=0x...`` or ``attr.NAME=VALUE``.

    Raises:
        click.UsageError: if a term is malformed.
    """
    handles: list[int] = []
    template: dict[Attribute, Value] = {}
    for term in terms:
        name, equals, text = term.partition("=")
        if name == "key-reference" and equals:
            handles = _possible_handles(text)
        elif name.startswith("attr.") and equals:
            attribute, value = parse_value(name.removeprefix("attr."), text)
            template[attribute] = value
        else:
            raise click.UsageError(f"{term!r} is not a filter; write key-reference=0x40000 or attr.label=NAME.")

    return KeyFilter(terms, handles, template)


def _possible_handles(text: str) -> list[int]:
    try:
        handles = [int(text, 16)]
        # Without 0x it may be decimal (inferred from the user guide, "cloudhsm_cli-key-set-attribute").
        if text.isdecimal() and not text.startswith("0"):
            handles.append(int(text))
    except ValueError:
        raise click.UsageError(f"{text!r} is not a key reference; `hsmbridge key list` lists them.") from None
    return handles
