"""``hsmbridge strict``."""

from __future__ import annotations

import click

from bridge.cli.session.selection import hsm_home, hsm_options, named_cluster, warn_of_other_endpoint
from bridge.cli.terminal.help import environment
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine.findings.strict_mode import Strictness
from bridge.store import default_home
from bridge.store.disk.layout import folders_with_strictness, home_strictness, require_home, set_strictness

_LEVELS = {level.word: level for level in Strictness}


@click.command(epilog=environment("HSMBRIDGE_HOME"))
@click.argument("level", required=False, type=click.Choice(_LEVELS, case_sensitive=False))
@hsm_options
def strict(level: str | None) -> None:
    """Show or change the strict mode of a home.

    With `on`, as in a new home, a call that AWS is known to refuse fails here too. With `off` it works, and only
    `hsmbridge report` names it. `limits` is `on` with AWS's rates and waiting times.

    This covers all clusters of the home and AWS's API, or with --cluster-id one cluster. Restart running programs, and
    for the waiting times also the server of `hsmbridge aws`. A program that sets HSMBRIDGE_AS_AWS=true stays strict.

    Example:
      hsmbridge strict off
      hsmbridge strict
    """
    warn_of_other_endpoint(f"strict {level or ''}".rstrip())

    folders = [] if named_cluster() else folders_with_strictness(default_home())
    if not folders:
        folders = [hsm_home()]
        require_home(folders[0])

    for folder in folders:
        if level:
            set_strictness(folder, _LEVELS[level])

        name = cluster_identifier(folder) or "AWS's API"
        click.echo(f"{name}: {home_strictness(folder).word}")
