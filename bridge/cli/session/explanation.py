"""Explain which HSM commands, Java programs and C programs use, and warn when that changes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

import click

from bridge.cli.session.selection import ENDPOINT, has_home_option
from bridge.engine import HsmError
from bridge.locate.config_check import MAX_PORT
from bridge.locate.config_file import ConfigFile
from bridge.locate.default_hsm import HsmChoice, c_config_path, config_path, default_home, default_hsm, local_clusters
from bridge.locate.rules import RULES
from bridge.quoting import for_shell, printable
from bridge.server.endpoint import UNIX, ca_data
from bridge.server.listeners import Address
from bridge.store.disk.layout import option_for_home
from bridge.text import setting


def hsms_in_use() -> Mapping[str, str]:
    """Return, for each kind of program, its HSM and the reason."""
    local = _local_hsm()
    endpoint = setting(ENDPOINT)
    remote = f"the daemon at {endpoint}, because {ENDPOINT} names it"
    commands = remote if endpoint else local

    applies_to_java = setting(RULES["java_endpoint.requires"]) and not setting(RULES["java_endpoint.unless"])
    if endpoint and applies_to_java and not endpoint.startswith(UNIX):
        java = _java_endpoint_error(endpoint) or remote
    else:
        java = _remote_servers(config_path()) or local

    c_programs = _remote_servers(c_config_path()) or local
    return {"commands": commands, "java-programs": java, "c-programs": c_programs}


def _no_hsm(error: HsmError) -> str:
    return f"no HSM: {error.message.removesuffix('.')}"  # the sentence around it has the full stop


def _local_hsm() -> str:
    try:
        hsm = default_hsm()
        if hsm.exists:
            return f"the HSM in {hsm.home}, because {hsm.reason}"
        return f"no HSM, because {hsm.reason}"
    except HsmError as error:
        return _no_hsm(error)


def _java_endpoint_error(endpoint: str) -> str:
    """Say why Java programs cannot use an endpoint; empty if they can."""
    address = re.fullmatch(RULES["server.address"] % RULES["server.host"], endpoint)
    if not address or not 1 <= int(address[2]) <= MAX_PORT:
        return f"no HSM: {RULES['error.address'] % (ENDPOINT, endpoint)}"

    try:
        ca_data()
    except HsmError as error:
        return _no_hsm(error)
    return ""


def _remote_servers(path: Path) -> str:
    """Describe the servers of a file's first cluster; empty if it has none, or is on this machine."""
    file = ConfigFile(path)
    try:
        file.check()
        if file.first_identifier() in local_clusters():
            return ""
        servers = file.servers(file.find(None) or {})
    except HsmError as error:
        return _no_hsm(error)

    if not servers:
        return ""
    addresses = ", ".join(str(Address(*server)) for server in servers)
    return f"the servers {addresses}, because {path} names them first"


def sentences(hsms: Mapping[str, str]) -> Iterator[str]:
    """Format :func:`hsms_in_use` with one sentence for each HSM."""
    for hsm in dict.fromkeys(hsms.values()):
        *others, last = [name.capitalize().replace("-", " ") for name in hsms if hsms[name] == hsm]
        if others:
            yield f"{', '.join(others)} and {last} use {hsm}."
        else:
            yield f"{last} use {hsm}."


@contextmanager
def warn_if_hsm_changes() -> Iterator[None]:
    """Warn if the block changes the default HSM, or creates an HSM that is not used; name the command to switch."""
    own = HsmChoice(default_home())
    before = _existing_default()
    used_before = hsms_in_use()
    had_own = own.exists

    yield

    after = _existing_default()
    if before is None or after is None:
        return

    if before.home != after.home:
        _warn(
            f"Commands and programs now use the HSM in {after.home}, because {after.reason}. "
            f"To go back to the one in {before.home}, run {_switch_commands(after, before)}."
        )
        return

    if own.exists and not had_own:
        _warn(
            f"Commands and programs still use the HSM in {after.home}, because {after.reason}. "
            f"To use the new one in {own.home}, run {_switch_commands(after, own)}."
        )
    _warn_of_redirected_programs(used_before)


def _warn_of_redirected_programs(used_before: Mapping[str, str]) -> None:
    """Warn if Java or C programs have left the commands' HSM, because their configuration file has servers now."""
    used = hsms_in_use()
    common = used["commands"]
    common_before = used_before["commands"]

    moved = {name: hsm for name, hsm in used.items() if hsm != common and used_before[name] == common_before}
    if moved:
        undo = _command_line("configure remove-cluster", ConfigFile(config_path()).first_identifier())
        _warn(f"{' '.join(sentences(moved))} Commands use {common}. To undo this, run {undo}.")


def _warn(text: str) -> None:
    click.echo(f"hsmbridge: {printable(text)}", err=True)


def _existing_default() -> HsmChoice | None:
    with suppress(HsmError):
        hsm = default_hsm()
        if hsm.exists:
            return hsm
    return None


def _switch_commands(old: HsmChoice, new: HsmChoice) -> str:
    steps = []
    if old.cluster:
        steps.append(_command_line("configure remove-cluster", old.cluster))
    if new.cluster:
        steps.append(_command_line("configure", new.cluster))
    return " and ".join(steps)


def _command_line(command: str, cluster: str | None) -> str:
    if has_home_option():
        command += option_for_home(default_home())
    if cluster:
        command += f" --cluster-id {for_shell(cluster)}"
    return f"`hsmbridge {command}`"
