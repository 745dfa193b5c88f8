"""``hsmbridge report``."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click

from bridge.cli.help import environment
from bridge.cli.hsm_selection import hsm_home, hsm_options, named_cluster
from bridge.cli.json_envelope import print_envelope, refusals_in_json
from bridge.engine.additions.table import DOORS
from bridge.production.report import collect, folders_of, report_of
from bridge.production.report_formats import VERBOSE, lines
from bridge.server.home_lock import record_older_daemons
from bridge.store import default_home, require_home
from bridge.store.errors import translate_errors
from bridge.store.home_layout import CLUSTERS, SERVICE, clusters_in
from bridge.store.retired_uses import retired_clusters
from bridge.store.use_counts import clear_uses

WOULD_FAIL = 3


@click.command(epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_RATE", VERBOSE))
@hsm_options
@click.option(
    "--rate", type=click.IntRange(1, 10**9), metavar="N", envvar="HSMBRIDGE_RATE", help="Requests per second to expect."
)
@click.option("--verbose", is_flag=True, envvar=VERBOSE, help="Add the operations, and what describes this machine.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON, in the envelope of the other verbs.")
@click.option("--check", is_flag=True, help=f"Exit with {WOULD_FAIL} if it would fail, or no key was used.")
@click.option("--clear", is_flag=True, help="Delete the recorded uses, and print nothing.")
@click.option("--table", is_flag=True, help="Print every feature that hsmbridge has and AWS lacks, in Markdown.")
@click.pass_context
def report(
    context: click.Context, rate: int | None, verbose: bool, as_json: bool, check: bool, clear: bool, table: bool
) -> None:
    """Show whether your programs would work in production, and what they need there.

    The report covers all uses since the last --clear: of the home's HSM, its clusters and AWS's API, or with
    --cluster-id of one cluster. To make tests fail where production would, run them with --as-aws.

    Example:
      hsmbridge report --clear
      hsmbridge java -cp app.jar Main
      hsmbridge report --rate 2000 --check
    """
    if table:
        click.echo("\n".join(_table()))
        return
    with refusals_in_json(as_json):
        home = _reported_home()
        with translate_errors(home):
            record_older_daemons(folders_of(home))
            for folder in folders_of(home) if clear else ():
                clear_uses(folder)
        found = report_of(collect(home), rate)
    if as_json:
        print_envelope(found)
    elif not clear:
        click.echo("\n".join(lines(found, verbose=verbose)))
    if check and not clear and found["verdict"] in ("fails", "empty"):
        context.exit(WOULD_FAIL)


def _reported_home() -> Path:
    """Return the home that the options select; that of a cluster which has lost its HSMs no longer exists."""
    home = default_home()
    cluster = named_cluster()
    if cluster is not None:
        if cluster in retired_clusters(home):
            return home / CLUSTERS / cluster
        home = hsm_home()

    with translate_errors(home):
        if not clusters_in(home) and not (home / SERVICE).is_dir():
            require_home(home)
    return home


def _table() -> Iterator[str]:
    for door, rows in DOORS.items():
        yield from (f"## {door[0].upper()}{door[1:]}", "")
        yield from ("| row | the program | AWS | effect | known | what to do |", "| --- " * 6 + "|")
        for row in rows:
            known = f"[{row.evidence}]({row.source})" if row.source else row.evidence.value
            name = f'<a id="{row.name}"></a>{row.name}'
            yield f"| {' | '.join((name, row.use, row.at_aws, row.effect, known, row.remedy))} |"
        yield ""
