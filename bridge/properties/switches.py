"""The switches of AWS's configure tools, as the lines ``configure-jce`` and ``configure-pkcs11`` have them."""

from __future__ import annotations

import re
from collections.abc import Mapping

from bridge.engine.model.settings import ClientSwitches
from bridge.locate.config_check import KEY_WRAP_MAPPINGS, choices
from bridge.locate.rules import rule_list
from bridge.properties.lines import Mistake, shown
from bridge.spellings import nearest

Options = Mapping[str, bool | str]
"""What switches write into ``options`` of a component's configuration file."""

ENGINE_SWITCHES = dict(pair.split() for pair in rule_list("config.switches"))
"""The settings of an HSM, by the options that stand for them."""

_Table = dict[str, tuple[str, bool | str]]

_CHOICES = {"default_retry_mode": choices("default_retry_mode"), "aes_key_wrap_mapping": KEY_WRAP_MAPPINGS}
_OPPOSITES = {"enable": "disable", "disable": "enable"}


def _table(component: str) -> _Table:
    table: _Table = {}
    for key in rule_list(f"switches.{component}"):
        name = key.replace("_", "-")
        if key in _CHOICES:
            table |= {f"--{name}={value}": (key, value) for value in _CHOICES[key]}
        else:
            verb, _, subject = name.partition("-")
            table |= {f"--{name}": (key, True), f"--{_OPPOSITES[verb]}-{subject}": (key, False)}
    return table


_TABLES = {component: _table(component) for component in ("jce", "pkcs11")}


def parse_switches(component: str, line: str) -> Options:
    """Parse switches as they stand in a command line, with spaces or commas between them.

    Raises:
        Mistake: for one that the component's tool lacks.
    """
    table = _TABLES[component]
    switches = re.findall(r"[^\s,]+", re.sub(r"(?<=-)(mode|mapping)\s+", r"\1=", line))
    for switch in switches:
        if switch not in table:
            raise _unknown(component, switch)
    return dict(table[switch] for switch in switches)


def _unknown(component: str, switch: str) -> Mistake:
    cause = f"{shown(switch)} is no switch of configure-{component}."
    for other, table in _TABLES.items():
        if switch in table:
            return Mistake(f"{cause} It belongs to configure-{other}.", f"configure-{other} = {switch}")

    if not re.search("(?i)able|retry|mapping", switch):
        return Mistake(f"{cause} Leave out addresses, files and logging: a test has its own.")
    meant = nearest(switch, _TABLES[component])
    return Mistake(f"{cause} The nearest is {meant}.", f"configure-{component} = {meant}")


def command_line(component: str, options: Options) -> str:
    """Return the switches of a component's tool that write these options."""
    return " ".join(switch for switch, option in _TABLES[component].items() if option in options.items())


def client_switches(*components: Options) -> ClientSwitches:
    """Return the options that the engine applies; each is on if any component has it."""
    return ClientSwitches(**{name: any(each.get(key) for each in components) for key, name in ENGINE_SWITCHES.items()})
