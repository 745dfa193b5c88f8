"""Tell which HSM commands, Java programs and C programs use by default, and warn when that changes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import click

from bridge.cli.connection import ENDPOINT, option_chose_home
from bridge.cli.relay import servers_of
from bridge.cluster.config_file import VARIABLE, ConfigFile, chosen_path
from bridge.cluster.default_hsm import Choice, clusters_here, usual
from bridge.engine import HsmError
from bridge.quoting import for_shell, printable
from bridge.server.endpoint import CA_DATA, UNIX, authority_data
from bridge.server.listeners import parse_address
from bridge.store import default_home
from bridge.store.home import C_FILE, option_for_home
from bridge.text import path_setting, setting


def used_hsms() -> Mapping[str, str]:
    """Return a clause for each kind of program."""
    try:
        chosen = usual()
        answer = f"{f'the HSM in {chosen.home}' if chosen.exists else 'no HSM'}, because {chosen.why}"
    except HsmError as error:
        answer = f"no HSM: {error.message}"
    endpoint = setting(ENDPOINT)
    of_c = path_setting("CLOUDHSM_CONFIG_FILENAME") or default_home() / C_FILE
    named = f"the daemon at {endpoint}, because {ENDPOINT} names it"
    in_java = endpoint and not endpoint.startswith(UNIX) and setting(CA_DATA) and not setting(VARIABLE)
    return {
        "commands": named if endpoint else answer,
        "java-programs": (_refusal(endpoint) or named) if in_java else (_elsewhere(chosen_path()) or answer),
        "c-programs": _elsewhere(of_c) or answer,
    }


def _refusal(endpoint: str) -> str:
    """Say why Java programs refuse the variables that name their server; empty if they take them."""
    try:
        parse_address(endpoint)
        authority_data()
    except HsmError as error:
        return f"no HSM: {error.message.removesuffix('.')}"
    return ""


def _elsewhere(path: Path) -> str:
    """Return the servers that a configuration file names first, if they are of no cluster on this machine."""
    file = ConfigFile.read(path)
    first = file.find(None) or {}
    try:
        file.require_usable()
        servers = [] if first.get("cluster_id") in clusters_here() else servers_of(first)
    except HsmError as error:
        return f"no HSM: {error.message}"
    except ValueError as error:
        return f"no HSM: {file.path} {error}"
    return f"the servers {', '.join(map(str, servers))}, because {file.path} names them first" if servers else ""


def lines(used: Mapping[str, str]) -> Iterator[str]:
    """Return the same for people, each answer once."""
    for answer in dict.fromkeys(used.values()):
        names = [name.capitalize().replace("-", " ") for name in used if used[name] == answer]
        yield f"{', '.join(names[:-1])}{' and ' if names[1:] else ''}{names[-1]} use {answer}."


@contextmanager
def telling_of_another_hsm() -> Iterator[None]:
    """Say after the block if programs that name no HSM use another one now, or do not use a new one; and what to do."""
    own = Choice(default_home(), None, "")
    before, used, had_own = _now(), used_hsms(), own.exists
    yield
    after = _now()
    if before is None or after is None:
        return
    if before.home == after.home:
        if own.exists and not had_own:
            click.echo(
                f"hsmbridge: Commands and programs still use the HSM in {printable(after.home)}, because "
                f"{printable(after.why)}. To use the new one in {printable(own.home)}, run {_way_back(own, after)}.",
                err=True,
            )
        _tell_of_servers(used, used_hsms())
        return
    click.echo(
        f"hsmbridge: Commands and programs now use the HSM in {printable(after.home)}, because {printable(after.why)}. "
        f"To go back to the one in {printable(before.home)}, run {_way_back(before, after)}.",
        err=True,
    )


def _tell_of_servers(before: Mapping[str, str], after: Mapping[str, str]) -> None:
    """Say if Java or C programs alone go elsewhere now, as a configuration file with servers makes them do."""
    usual, usual_before = after["commands"], before["commands"]
    changed = {name: answer for name, answer in after.items() if answer != usual and before[name] == usual_before}
    if changed:
        named = (ConfigFile.read(chosen_path()).find(None) or {}).get("cluster_id")
        undo = f"hsmbridge configure remove-cluster{_home_again()}" + (
            f" --cluster-id {for_shell(named)}" if named else ""
        )
        click.echo(f"hsmbridge: {' '.join(lines(changed))} Commands use {usual}. To undo this, run `{undo}`.", err=True)


def _now() -> Choice | None:
    """Return the choice, if there is an HSM."""
    try:
        found = usual()
    except HsmError:
        return None
    return found if found.exists else None


def _home_again() -> str:
    """Return the option that the next command needs as this one did."""
    return option_for_home(default_home()) if option_chose_home() else ""


def _way_back(before: Choice, after: Choice) -> str:
    configure, home = "hsmbridge configure", _home_again()
    undone = [f"{configure} remove-cluster{home} --cluster-id {for_shell(after.cluster)}"] if after.cluster else []
    chosen = [f"{configure}{home} --cluster-id {for_shell(before.cluster)}"] if before.cluster else []
    return " and ".join(f"`{command}`" for command in undone + chosen)
