"""``hsmbridge keys``: ``key list`` in columns."""

from __future__ import annotations

import click

from bridge.cli.formats.json import key_json, reference
from bridge.cli.session.envelope import print_envelope, refusals_in_json
from bridge.cli.session.login import login_session
from bridge.cli.session.selection import connection, connection_options, home_of
from bridge.cli.terminal.help import AS_CRYPTO_USER, environment
from bridge.engine import Attribute, KeyInfo
from bridge.engine.keys.material import size_name
from bridge.engine.notations import FIELDS, attributes_json
from bridge.engine.operations.search import describe_keys
from bridge.quoting import printable

_HEADINGS = ("KEY", "LABEL", "CLASS", "TYPE", "SIZE", "ATTRIBUTES")
_SHOWN_FLAGS = (
    "token",
    "extractable",
    "sign",
    "verify",
    "encrypt",
    "decrypt",
    "wrap",
    "unwrap",
    "derive",
    "trusted",
    "wrap-with-trusted",
)


@click.command(epilog=environment(*AS_CRYPTO_USER))
@connection_options
@click.option("--json", "as_json", is_flag=True, help="Print all details, as `hsmbridge key list --verbose` does.")
def keys(as_json: bool) -> None:
    """List your own keys, keys shared with you, and all public keys, in a table.

    AWS has no such command. In scripts, or to filter the keys, use `hsmbridge key list`.

    Example:
      hsmbridge keys
    """
    with refusals_in_json(as_json), login_session() as (session, user):
        found = describe_keys(session, session.find({}))
        if as_json:
            partial = session.partial_keys(key.handle for key in found)
            matched = [key_json(key, partial) for key in found]
            print_envelope({"matched_keys": matched, "total_key_count": len(found), "returned_key_count": len(found)})
        elif found:
            _print_columns([_HEADINGS, *map(_row, found)])
        else:
            where = connection()
            click.echo(f"Crypto user {user!r} sees no keys in {printable(home_of(where) or where.endpoint)}.")


def _print_columns(rows: list[tuple[str, ...]]) -> None:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        cells = map(str.ljust, row, widths, strict=True)
        click.echo("  ".join(cells).rstrip())


def _row(key: KeyInfo) -> tuple[str, ...]:
    attributes = attributes_json(key)
    return (
        reference(key.handle),
        printable(str(key.attributes[Attribute.LABEL])),
        str(attributes["class"]),
        str(attributes["key-type"]),
        size_name(key.attributes),
        ", ".join(name for name in _SHOWN_FLAGS if key.attributes.get(FIELDS[name].attribute) is True),
    )
