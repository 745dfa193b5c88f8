"""``hsmbridge temporary``."""

from __future__ import annotations

import sys

import click

from bridge.cli.help import environment
from bridge.cli.progress import exit_on_signals
from bridge.text import lines


@click.command(epilog=environment("TMPDIR"))
@click.option("--aws", is_flag=True, help="Serve AWS's API instead.")
def temporary(aws: bool) -> None:
    """Make HSMs for tests, and remove them when the tests end.

    This is for test frameworks; `io.hsmbridge.testing.TemporaryHsm` in the provider's jar uses it. An empty line on
    standard input makes an HSM with a crypto user, and a daemon for it. The answer is a line of JSON with its "home",
    "user", "password" and "admin_password". A line with the name of such a home, without the folders above it, removes
    that HSM; with options of `hsmbridge fault` behind it, it orders faults. The end of the input removes all.

    The line "NAME drill lose-hsm" begins a drill. Each time the answer is {"call": true}, call the program, and send
    "returned", "threw MESSAGE" or "stop". The last answer is the outcome.

    With --aws there is an empty AWS. The line "url" asks for its address and the variables for its clients, "reset"
    empties it again, and "cluster" makes an active cluster with a crypto user.

    Example:
      echo | hsmbridge temporary
    """
    if aws:
        from bridge.cli.aws import require_extra

        require_extra()
        from bridge.testing.aws_server import serve

        with exit_on_signals():
            serve(sys.stdin, sys.stdout)
        return
    from bridge.cli.fault import faults_in
    from bridge.testing.supply import supply

    with exit_on_signals():
        supply(lines(sys.stdin.buffer), sys.stdout, faults_in)
