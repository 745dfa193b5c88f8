"""The variables that lead programs to AWS's interfaces and the first cluster, as lines for shells and files."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from configparser import ConfigParser
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from bridge.aws.identities import FIRST_REGION
from bridge.aws.published_address import published, published_url
from bridge.aws.records import Place, Records
from bridge.aws.server_files import SERVICES, ServerInfo, endpoint_variables
from bridge.cli.cluster_addresses import aws_records, customer_ca
from bridge.cli.file_io import base64_text, read
from bridge.cli.login_file import first_login
from bridge.pem import blocks
from bridge.quoting import for_shell
from bridge.server.endpoint import CA_DATA
from bridge.server.hsm_listeners import PORT
from bridge.server.listeners import Address
from bridge.store.certificate_files import CUSTOMER_CA

FIRST_CLUSTER = "first-cluster", Place("", ""), "first-cluster"
"""The record of the cluster that ``--ready`` makes."""

WEB_IDENTITY = "AWS_WEB_IDENTITY_TOKEN_FILE"

_ACCESS_KEY = "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"
_STRONGER = (
    *("AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "AWS_DEFAULT_PROFILE", WEB_IDENTITY),
    *("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "AWS_USE_FIPS_ENDPOINT", "AWS_USE_DUALSTACK_ENDPOINT"),
)
"""Variables that count more for AWS's clients than those that are printed, or that do not go with them."""


def for_this_machine(known: ServerInfo, services: Iterable[str], *, with_key: bool = False) -> Iterator[str]:
    """Return the lines for this command's shell; ``with_key`` sets the access key itself, and not only its file."""
    url, ours = known["url"], endpoint_variables(known["url"])
    wanted = {name: value for name, value in known["variables"].items() if name not in ours} | endpoint_variables(
        url, services
    )
    earlier = [name for name in ours if name not in wanted and os.environ.get(name) == url]
    yield from (f"unset {name}" for name in (*_ACCESS_KEY, *_STRONGER, *earlier) if name in os.environ)
    yield from _exports(wanted | _past_proxies(url) | (_access_key(known) if with_key else {}))


def _past_proxies(url: str) -> dict[str, str]:
    """Return the variables that keep clients from asking a proxy for this machine's own address."""
    host, names = urlsplit(url).hostname or "", ("no_proxy", "NO_PROXY")
    known = next((os.environ[name] for name in names if os.environ.get(name)), "")
    if host in known.split(",") or not (os.environ.get("http_proxy") or os.environ.get("HTTP_PROXY")):
        return {}
    return dict.fromkeys(names, ",".join(filter(None, (known, host))))


def _profile(known: ServerInfo) -> Mapping[str, str]:
    """Return the first user's profile; it is empty if somebody has removed that user's access key."""
    file = ConfigParser(interpolation=None)
    file.read(known["variables"]["AWS_SHARED_CREDENTIALS_FILE"])
    return dict(file).get(known["variables"]["AWS_PROFILE"], {})


def _access_key(known: ServerInfo) -> dict[str, str]:
    profile = _profile(known)
    return {name: profile[name.lower()] for name in _ACCESS_KEY if profile}


def _exports(variables: Mapping[str, str]) -> Iterator[str]:
    return (f"export {name}={for_shell(value)}" for name, value in variables.items())


class Login(NamedTuple):
    """What programs on another machine need.

    ``address`` is that of the first cluster, whose CA is in the file ``authority``; that is None if there is no such
    cluster. ``others`` are the variables of services that were left out, with the values of an earlier login.
    """

    variables: Mapping[str, str]
    address: Address
    cluster: str
    authority: Path | None
    others: Mapping[str, str] = {}


def login_to(known: ServerInfo, records: Records, services: Iterable[str], port: int | None) -> Login:
    """Return the login to a server; ``port`` is where the first cluster is published, if not at its own."""
    url = published_url(known["url"], "localhost")
    variables, others = endpoint_variables(url, services), endpoint_variables(url, SERVICES.keys() - set(services))
    variables |= dict.fromkeys(_ACCESS_KEY, "test") if known.get("test_credentials") else _access_key(known)
    variables |= dict.fromkeys(("AWS_REGION", "AWS_DEFAULT_REGION"), _profile(known).get("region", FIRST_REGION))
    cluster = (records.get(*FIRST_CLUSTER) or {}).get("cluster", "")
    port = port or aws_records("cluster").get(cluster, {}).get("_port", PORT)
    address, authority = Address(published("localhost").host, port), customer_ca(cluster) if cluster else None
    if authority:
        variables |= first_login(authority.parents[1]) | {"HSMBRIDGE_ENDPOINT": str(address)}
    return Login(variables, address, cluster, authority, others)


def _for_sh(login: Login) -> Iterator[str]:
    """Return lines that write a configuration file too, which every version of the jar reads."""
    yield f"unset AWS_PROFILE {' '.join(_STRONGER)}"
    yield from (f'[ "${{{name}-}}" != {for_shell(url)} ] || unset {name}' for name, url in login.others.items())
    yield from _exports(login.variables)
    direct = f'no_proxy={for_shell(login.address.host)},"${{no_proxy-${{NO_PROXY-}}}}"'
    yield f'[ -z "${{http_proxy-}}${{HTTP_PROXY-}}" ] || {{ export {direct}; export NO_PROXY="$no_proxy"; }}'
    if login.authority:
        server = {"hostname": login.address.host, "port": login.address.port, "enable": True}
        entry = {"cluster_id": login.cluster, "hsm_ca_file": CUSTOMER_CA, "servers": [server]}
        yield f"unset {CA_DATA}"
        yield "HSMBRIDGE_CONFIG=$(mktemp -d)/cloudhsm-jce.cfg"
        yield f"HSMBRIDGE_TLS_CA=${{HSMBRIDGE_CONFIG%/*}}/{CUSTOMER_CA}"
        yield "export HSMBRIDGE_CONFIG HSMBRIDGE_TLS_CA"
        yield f"cat >\"$HSMBRIDGE_TLS_CA\" <<'END'\n{login.authority.read_text().strip()}\nEND"
        config = json.dumps({"clusters": [{"type": "hsm1", "cluster": entry}]}, indent=2)
        yield f"cat >\"$HSMBRIDGE_CONFIG\" <<'END'\n{config}\nEND"


def _for_powershell(login: Login) -> Iterator[str]:
    """Return one statement in each line, since ``Invoke-Expression`` takes them one by one from a pipe."""
    yield from (f"$env:{name} = $null" for name in ("AWS_PROFILE", *_STRONGER, "HSMBRIDGE_CONFIG", "HSMBRIDGE_TLS_CA"))
    yield from (f"if ($env:{name} -eq '{url}') {{ $env:{name} = $null }}" for name, url in login.others.items())
    for name, value in _without_files(login).items():
        # Typographic quotes end a string too (about_Quoting_Rules).
        quoted = re.sub("['\u2018-\u201b]", r"\g<0>\g<0>", value)
        yield f"$env:{name} = '{quoted}'"


def _for_env_file(login: Login) -> Iterator[str]:
    """Return lines without quotes, which Docker, kubectl and GitHub Actions would take for a part of the value."""
    return (f"{name}={value}" for name, value in _without_files(login).items())


def _without_files(login: Login) -> Mapping[str, str]:
    if login.authority is None:
        return login.variables
    return {**login.variables, CA_DATA: base64_text(b"".join(each.content for each in blocks(read(login.authority))))}


FORMATS: Mapping[str, Callable[[Login], Iterator[str]]] = {
    "sh": _for_sh,
    "powershell": _for_powershell,
    "env": _for_env_file,
}
