"""Print the variables that point programs to AWS's API and the first cluster, for shells and env files."""

from __future__ import annotations

import base64
import json
import logging
import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from configparser import ConfigParser
from ipaddress import ip_address
from pathlib import Path
from typing import NamedTuple

from bridge.aws.core.names import SERVICES, endpoint_variables
from bridge.aws.core.records import Records
from bridge.aws.http.published_address import published_address
from bridge.aws.http.server_files import ServerInfo
from bridge.aws.iam.identities import FIRST_REGION
from bridge.cli.commands.aws.dead_end import DEAD_URL, OTHER_SERVICES
from bridge.cli.commands.aws.model import load_first_cluster
from bridge.cli.session.cluster_addresses import customer_ca
from bridge.cli.session.login_file import LOGIN_VARIABLES, first_login, unusable_lines
from bridge.cli.terminal.files import base64_text, read
from bridge.client.machine_files import (
    Files,
    certificate_files,
    files_in_tree,
    variable_of,
    variables_of,
)
from bridge.client.tree import Tree
from bridge.engine import HsmError, ReturnCode
from bridge.locate.hsm_address import LOOPBACK
from bridge.locate.rules import RULES
from bridge.pem import blocks
from bridge.quoting import printable
from bridge.server.control import running_record
from bridge.server.endpoint import CA_DATA
from bridge.server.home_lock import LOG
from bridge.server.hsm_listeners import PORT, hsm_addresses
from bridge.server.listeners import Address, parse_address
from bridge.store.disk.layout import CUSTOMER_CA, SERVICE, outer_home
from bridge.system.proxies import no_proxy_variables
from bridge.system.shells import POSIX, POWERSHELL, SHELL, Shell

_log = logging.getLogger(__name__)

WEB_IDENTITY = "AWS_WEB_IDENTITY_TOKEN_FILE"

_ACCESS_KEY = "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"
_OVERRIDING = (
    "AWS_SESSION_TOKEN",
    "AWS_SECURITY_TOKEN",
    "AWS_DEFAULT_PROFILE",
    WEB_IDENTITY,
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
    "AWS_USE_FIPS_ENDPOINT",
    "AWS_USE_DUALSTACK_ENDPOINT",
)
"""Variables that override the printed ones, or conflict with them."""

_TREE = Tree(Path(RULES["tree.prefix"]))

_NOT_IN_A_LINE = re.compile("[\\x00-\\x1f\\x7f-\\x9f\\u2028\\u2029]")
_NOT_FOR_ALL_READERS = re.compile(r"""[\s$`'"\\;&|<>()~]""")


def for_this_machine(info: ServerInfo, services: Iterable[str], *, with_key: bool = False) -> Iterator[str]:
    """Yield the lines for a local shell. ``with_key`` exports the access key itself, not only its file."""
    url = info["url"]
    endpoints = endpoint_variables(url)
    others = {name: value for name, value in info["variables"].items() if name not in endpoints}
    wanted = others | endpoint_variables(url, services)

    stale = [name for name, value in _stale_endpoints(url, services) if os.environ.get(name) == value]
    for name in (*_ACCESS_KEY, *_OVERRIDING, *stale):
        if name in os.environ:
            yield SHELL.unset_variables(name)

    wanted |= _past_proxy(url)
    if with_key:
        wanted |= _access_key(info)
    yield from _exports(SHELL, wanted)


def _stale_endpoints(url: str, services: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield the variables that an earlier or a failed command may have set, and that this one leaves out."""
    left_out = SERVICES.keys() - set(services)
    yield from endpoint_variables(url, left_out).items()
    yield from endpoint_variables(DEAD_URL, left_out).items()
    yield OTHER_SERVICES, DEAD_URL


def _past_proxy(url: str) -> dict[str, str]:
    """Return the variables that a terminal with an HTTP proxy needs for the server's address."""
    if not (os.environ.get("http_proxy") or os.environ.get("HTTP_PROXY")):
        return {}
    present = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
    return {name: hosts for name, hosts in no_proxy_variables(url).items() if hosts != present}


def _profile(info: ServerInfo) -> Mapping[str, str]:
    """Return the first user's profile; empty if that user's access key was removed."""
    file = ConfigParser(interpolation=None)
    file.read(info["variables"]["AWS_SHARED_CREDENTIALS_FILE"], encoding="utf-8")
    return dict(file).get(info["variables"]["AWS_PROFILE"], {})


def _access_key(info: ServerInfo) -> dict[str, str]:
    profile = _profile(info)
    if not profile:
        return {}
    return {name: profile[name.lower()] for name in _ACCESS_KEY}


def _exports(shell: Shell, variables: Mapping[str, str]) -> Iterator[str]:
    for name, value in variables.items():
        if "\0" in value:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD, f"{name} has a zero byte, which no variable holds. Change the password."
            )
        yield shell.export(name, value)


class Login(NamedTuple):
    """The settings for programs on another machine."""

    variables: Mapping[str, str]
    host: str  # of AWS's API
    address: Address | None  # of the first cluster; None without one
    cluster: str
    authority: Path | None  # the file of its CA; None without a first cluster
    stale: Sequence[tuple[str, str]] = ()  # variables to unset, if an earlier login has left these values in them

    @property
    def files(self) -> Files:
        """The keystore files and the CA that the cluster's hsmbridge.properties has asked for."""
        return certificate_files(self.authority.parents[1]) if self.authority else {}


def login_to(info: ServerInfo, records: Records, services: Iterable[str], port: int | None) -> Login:
    """Return the login to a server. ``port`` overrides the first cluster's published port.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if the first cluster's HSMs do not listen.
    """
    listener = parse_address(info["url"].removeprefix("http://"))
    api = published_address(_name_of(listener.host), listener.port)
    url = f"http://{api}"
    variables = endpoint_variables(url, services)
    stale = list(_stale_endpoints(url, services))

    if info.get("test_credentials"):
        variables |= dict.fromkeys(_ACCESS_KEY, "test")
    else:
        variables |= _access_key(info)
    region = _profile(info).get("region", FIRST_REGION)
    variables |= {"AWS_REGION": region, "AWS_DEFAULT_REGION": region}

    first = load_first_cluster(records)
    cluster = first["cluster"] if first else ""
    authority = customer_ca(cluster) if cluster else None
    address = None
    if authority:
        home = authority.parents[1]
        address = _address_of(home, port)
        variables |= first_login(home) | {"HSMBRIDGE_ENDPOINT": str(address)}
        for message in unusable_lines(home, [name for name in LOGIN_VARIABLES if name not in variables]):
            _log.warning("hsmbridge: %s", message)
    return Login(variables, api.host, address, cluster, authority, stale)


def _name_of(host: str) -> str:
    """Return the name by which clients on this machine reach a listener."""
    if host == LOOPBACK or ip_address(host).is_unspecified:
        return "localhost"
    return host


def _address_of(home: Path, port: int | None) -> Address:
    """Return an address at which a cluster's own daemon listens. Another program may have the usual one."""
    listening = [parse_address(each) for each in running_record(home).get("listen", ())]
    if not listening:
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"No HSM of {home.name} listens, so there is no address to print. Start one if all are stopped, or else "
            f"see {printable(home / LOG)} and {printable(outer_home(home) / SERVICE / LOG)} for the reason.",
        )

    first = listening[0]
    if port is None and (own := hsm_addresses(home).get(first)):
        return Address(own, PORT)  # only this machine reaches it, whatever name is published
    return Address(published_address(_name_of(first.host)).host, port or first.port)


def _for_sh(login: Login) -> Iterator[str]:
    """Yield shell lines. They also write the configuration file that the jar reads."""
    yield f"unset AWS_PROFILE {' '.join(_OVERRIDING)}"
    for name, url in login.stale:
        yield f'[ "${{{name}-}}" != {POSIX.quote(url)} ] || unset {name}'
    yield from _exports(POSIX, login.variables)

    direct = f'no_proxy={POSIX.quote(login.host)},"${{no_proxy-${{NO_PROXY-}}}}"'
    yield f'[ -z "${{http_proxy-}}${{HTTP_PROXY-}}" ] || {{ export {direct}; export NO_PROXY="$no_proxy"; }}'

    if login.authority and login.address:
        yield f"unset {CA_DATA}"
        yield "HSMBRIDGE_CONFIG=$(mktemp -d)/cloudhsm-jce.cfg"
        yield f"HSMBRIDGE_TLS_CA=${{HSMBRIDGE_CONFIG%/*}}/{CUSTOMER_CA}"
        yield "export HSMBRIDGE_CONFIG HSMBRIDGE_TLS_CA"

        yield f"cat >\"$HSMBRIDGE_TLS_CA\" <<'END'\n{login.authority.read_text().strip()}\nEND"

        server = {"hostname": login.address.host, "port": login.address.port, "enable": True}
        entry = {"cluster_id": login.cluster, "hsm_ca_file": CUSTOMER_CA, "servers": [server]}
        config = json.dumps({"clusters": [{"type": "hsm1", "cluster": entry}]}, indent=2)
        yield f"cat >\"$HSMBRIDGE_CONFIG\" <<'END'\n{config}\nEND"
        yield from _files_for_sh(login.files)


def _files_for_sh(files: Files) -> Iterator[str]:
    """Yield lines that write the files beside the configuration. The library exists only where the tree is mounted."""
    for name, file in files.items():
        yield f'export {variable_of(name)}="${{HSMBRIDGE_CONFIG%/*}}/{file.name}"'
        yield f"base64 -d >\"${variable_of(name)}\" <<'END'\n{base64.encodebytes(file.read_bytes()).decode()}END"

    if files:
        for name, file in files_in_tree(_TREE).items():
            yield f"[ ! -e {file.as_posix()} ] || {POSIX.export(variable_of(name), file.as_posix())}"


def _for_powershell(login: Login) -> Iterator[str]:
    """Yield one statement per line, since ``Invoke-Expression`` reads a pipe line by line."""
    for name in ("AWS_PROFILE", *_OVERRIDING, "HSMBRIDGE_CONFIG", "HSMBRIDGE_TLS_CA"):
        yield POWERSHELL.unset_variables(name)
    for name, url in login.stale:
        yield f"if ($env:{name} -eq '{url}') {{ $env:{name} = $null }}"

    for name, value in _variables_with_ca(login).items():
        yield POWERSHELL.export(name, value)

    for name, file in login.files.items():
        content = base64_text(file.read_bytes())
        yield f"$env:{variable_of(name)} = [IO.Path]::GetTempFileName()"
        yield f"[IO.File]::WriteAllBytes($env:{variable_of(name)}, [Convert]::FromBase64String('{content}'))"


def _for_env_file(login: Login) -> Iterator[str]:
    """Yield lines without quotes, which Docker, kubectl and GitHub Actions would treat as part of the value."""
    in_tree = variables_of(files_in_tree(_TREE, login.files)) if login.files else {}
    for name, value in {**_variables_with_ca(login), **in_tree}.items():
        if _NOT_IN_A_LINE.search(value):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"{name} has a line break or another control character, which an env file cannot hold. "
                "Use `--format sh` or `--format powershell`, or change the password.",
            )

        if _NOT_FOR_ALL_READERS.search(value):
            _log.warning(
                "hsmbridge: %s has characters "
                "that only `docker run --env-file`, kubectl and $GITHUB_ENV take as they are. "
                "Compose needs `format: raw` for this file, and a shell needs `--format sh`.",
                name,
            )
        yield f"{name}={value}"


def _variables_with_ca(login: Login) -> Mapping[str, str]:
    if login.authority is None:
        return login.variables

    der = b"".join(block.content for block in blocks(read(login.authority)))
    return {**login.variables, CA_DATA: base64_text(der)}


FORMATS = {"sh": _for_sh, "powershell": _for_powershell, "env": _for_env_file}
