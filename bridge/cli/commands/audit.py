"""``hsmbridge audit``: the audit log of an HSM."""

from __future__ import annotations

import time
from contextlib import suppress
from functools import partial

import click

from bridge.cli.formats.json import brief_user, reference
from bridge.cli.session.envelope import print_envelope, refusals_in_json
from bridge.cli.session.findings import note_command
from bridge.cli.session.prompts import ask_passphrase
from bridge.cli.session.selection import home_command, hsm_home, hsm_options
from bridge.cli.terminal.help import environment
from bridge.cluster.identifiers import devices, select_hsm
from bridge.engine.model.audit import Record
from bridge.engine.model.audit_text import event_time, format_record, response_name
from bridge.engine.model.users import Actor
from bridge.quoting import printable, printable_json
from bridge.store import read_audit, verify_audit

_POLL_SECONDS = 0.5


@click.group(epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE"))
def audit() -> None:
    """Show the audit log of an HSM, or check that nobody changed it.

    The log records every login, every change to a user, key or setting, and every refusal. After `hsmbridge configure
    --enable-audit-crypto` it also records key uses, such as signatures. It cannot be switched off, and holds no
    secrets.

    Example:
      hsmbridge audit show
      hsmbridge audit verify
    """


@home_command(audit, where=hsm_options)
@click.option("--hsm", metavar="HSM", help="Identifier or address of an HSM of a cluster; by default the first.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object per line, with more fields.")
@click.option("--since", metavar="NUMBER", type=click.IntRange(0, 2**63 - 1), default=0, help="First sequence number.")
@click.option("--follow", is_flag=True, help="Print new records too, until Ctrl-C.")
def show(hsm: str | None, as_json: bool, since: int, follow: bool) -> None:
    """Print the log in the format of CloudWatch. Times are UTC.

    You need no login, only access to the home. Each HSM of a cluster has its own log. To check that nobody
    changed the logs, use `audit verify`.

    Opcodes from 0x8000 on are hsmbridge's own. Responses above 0 are PKCS#11 codes; 157 and 163 are AWS's too. The
    reboot counter grows when the first process opens the home.

    Example:
      hsmbridge audit show
      hsmbridge audit show --json --since 100
      hsmbridge audit show --json --follow | jq 'select(.response != 0)'
    """
    # Ctrl-C is the normal way to end --follow.
    with suppress(KeyboardInterrupt):
        home = hsm_home()
        note_command(home)

        folder = home
        if hsm:
            folder = select_hsm(hsm, ((each.membership, each.folder) for each in devices(home)))
        pause = None
        if follow:
            pause = partial(time.sleep, _POLL_SECONDS)

        for record in read_audit(home, since, pause, folder):
            if as_json:
                click.echo(printable_json(_record_json(record)))
            else:
                click.echo(format_record(record))


@home_command(audit, None, "HSMBRIDGE_PASSPHRASE", where=hsm_options)
@click.option("--json", "as_json", is_flag=True, help="Print JSON, with error_code and data, as other commands do.")
def verify(as_json: bool) -> None:
    """Check that no record was changed, removed, added or moved, in the log of every HSM.

    If one was, the exit code is 1, and the message names the first wrong record.
    It cannot tell if the records after the last change of a key, user or setting were removed.

    Example:
      hsmbridge audit verify
      hsmbridge audit verify --json
    """
    with refusals_in_json(as_json):
        home = hsm_home()
        note_command(home)

        count = verify_audit(home, ask_passphrase)
        if as_json:
            print_envelope({"records": count, "intact": True})
        else:
            click.echo(f"The audit log of {printable(home)} is intact: {count} records.")


def _record_json(record: Record) -> dict[str, object]:
    event = record.event
    return {
        "time": event_time(event).isoformat(timespec="microseconds"),
        "usecs": event.time,
        "sequence-number": record.sequence,
        "reboot-counter": record.reboots,
        "command-type": f"CN_{event.command_type.name}",
        "opcode": f"CN_{event.opcode.name}",
        "session-handle": f"0x{event.session:x}",
        "response": int(event.response),
        "response-name": response_name(event.response),
        "log-type": event.opcode.log_type.name,
        "actor": _optional_user(event.actor),
        "user": _optional_user(event.user),
        "key-reference": _optional_reference(event.key),
        "public-key-reference": _optional_reference(event.public_key),
        "by-key-reference": _optional_reference(event.by),
    }


def _optional_user(user: Actor | None) -> dict[str, object] | None:
    return brief_user(user) if user else None


def _optional_reference(handle: int | None) -> str | None:
    return reference(handle) if handle else None
