"""``hsmbridge serve``: the daemon for JVMs that Python did not start."""

from __future__ import annotations

import math
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any

import click

from bridge.cli.session.selection import daemon_home, hsm_options, strict_options
from bridge.cli.terminal.help import environment
from bridge.engine.errors import HsmError
from bridge.quoting import printable

if TYPE_CHECKING:
    from pathlib import Path

    from bridge.contract.request_dispatch import Interface
    from bridge.server.daemon import Service
    from bridge.server.listeners import Address
    from bridge.store import Passphrase

_WEEK = 7 * 24 * 3600.0


class Seconds(click.FloatRange):
    """A duration; by default more than zero and at most a week."""

    def __init__(self, least: float | None = None, most: float = _WEEK) -> None:
        super().__init__(least or 0, most, min_open=least is None)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Parse the number, and refuse NaN."""
        seconds = super().convert(value, param, ctx)
        if math.isnan(seconds):
            self.fail(f"{value!r} is not a number.", param, ctx)
        return seconds


def listen_address(text: str) -> Address:
    """Parse the value of a ``--listen`` option.

    Raises:
        ValueError: if it is not ``[HOST:]PORT``. click reports that as wrong usage.
    """
    from bridge.server.listeners import parse_address

    try:
        return parse_address(text)
    except HsmError as error:
        raise ValueError(error.message) from None


@click.command(epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_CLUSTERS"))
@hsm_options
@strict_options
@click.option("--foreground", is_flag=True, help="Run in the foreground and log to standard error.")
@click.option(
    "--listen",
    type=listen_address,
    multiple=True,
    metavar="[HOST:]PORT",
    help="Serve TLS 1.3 there too, for clients with a certificate; the host is 127.0.0.1 unless named.",
)
@click.option("--idle-exit", type=Seconds(), metavar="SECONDS", help="Exit after this time without a client.")
@click.option(
    "--timeout",
    type=Seconds(),
    default=30.0,
    show_default=True,
    metavar="SECONDS",
    help="Time limit for a client to send one message; a third of it for the first message.",
)
@click.option("--on-demand", is_flag=True, help="Do nothing if a daemon runs; exit after 300 s without a client.")
@click.option("--stop", is_flag=True, help="Stop the daemon, after it has answered the current requests.")
def serve(
    foreground: bool,
    listen: tuple[Address, ...],
    idle_exit: float | None,
    timeout: float,
    on_demand: bool,
    stop: bool,
) -> None:
    """Serve an HSM to Java programs, keytool and jarsigner that are started by plain java.

    It listens on the socket engine.sock in the home, which only its owner may open, or else on a local port that the
    private file engine.port guards. With --listen it also serves TLS, for which `hsmbridge certs` makes the
    certificates. It returns when the daemon serves; the daemon's log is serve.log in the same folder. Clients must log
    in as a crypto user. It replaces a daemon of the same release that a program has started for itself; such programs
    reconnect.

    Example:
      hsmbridge serve
      hsmbridge serve --listen 2223
      hsmbridge serve --foreground
      hsmbridge serve --stop
    """
    from bridge.server import control

    home = daemon_home()
    if stop:
        if not control.stop(home):
            click.echo(f"hsmbridge: No daemon serves {printable(home)}.", err=True)
        return

    # These load the engine, which stopping does not need.
    from bridge.cli.session.prompts import ask_passphrase
    from bridge.server import daemon_startup, home_lock
    from bridge.server.daemon import Service
    from bridge.server.daemon_log import start_log
    from bridge.server.timeouts import IDLE_SECONDS, Timeouts
    from bridge.store import require_home

    if on_demand and not foreground:
        # The program that starts it shows no warnings, such as that others could read the home.
        require_home(home)
        with suppress(OSError):  # starting the daemon reports the error
            start_log(home / home_lock.LOG)

    if on_demand and idle_exit is None:
        idle_exit = IDLE_SECONDS
    service = Service(
        listen=listen,
        idle_seconds=idle_exit,
        timeouts=Timeouts(timeout, timeout / 3),
        on_demand=on_demand,
        interfaces=_interfaces(),
    )

    start = daemon_startup.serve if foreground else _serve_in_background
    passphrase = cache(ask_passphrase)
    while True:
        try:
            start(home, service, passphrase)
            return
        except home_lock.AlreadyServed:
            if on_demand and control.wait_until_answering(home):
                return
            if not on_demand and not _make_room(home):
                raise


def _make_room(home: Path) -> bool:
    """Stop a daemon that a program has started; return whether another one can be started now.

    Raises:
        HsmError: ``FUNCTION_FAILED`` for one of another release, whose programs could not reconnect.
    """
    from bridge.contract.release import OTHER_RELEASE
    from bridge.server import control
    from bridge.server.status import read_status

    if not control.wait_until_answering(home):
        return True

    running = read_status(home)
    if running.is_other_release:
        raise HsmError(OTHER_RELEASE, str(running.problem))

    has_room = control.stop_if_on_demand(home)
    if has_room:
        click.echo("hsmbridge: Replacing the daemon that a program has started. Its session keys are gone.", err=True)
    return has_room


def _interfaces() -> dict[str, Interface]:
    from bridge.pkcs11 import INTERFACE

    return {"pkcs11": INTERFACE}


def _serve_in_background(home: Path, service: Service, passphrase: Passphrase) -> None:
    from bridge.server.daemon_startup import serve_in_background
    from bridge.system.forks import can_fork

    if can_fork():
        serve_in_background(home, service, passphrase)
    else:
        from bridge.runtime import own_command
        from bridge.server.detached_daemon import serve_in_child

        serve_in_child(own_command(__name__), home, service, passphrase)


if __name__ == "__main__":
    from bridge.server.detached_daemon import serve_for_parent

    serve_for_parent(_interfaces())
