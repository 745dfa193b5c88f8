"""Check a configuration file against the ``key.*`` rules. Errors are ValueErrors whose message is a clause."""

from __future__ import annotations

import re
from typing import Any

from bridge.locate.rules import RULES, rule_list

Entry = dict[str, Any]

CLIENT_FILES = [pair.split() for pair in rule_list("config.client_files")]
DEFAULT_PORT = int(RULES["server.default_port"])
MAX_PORT = int(RULES["server.max_port"])
KEY_WRAP_MAPPINGS = ("no-pad", "pkcs5-pad", "zero-pad", "none")

_STRUCTURE = ("clusters", "cluster", "options", "logging")
_TYPES = {
    "object": (dict, "an object, { … }"),
    "list": (list, "a list, [ … ]"),
    "flag": (bool, "true or false"),
    "port": (int, "a whole number"),
    "text": (str, "a text"),
    "path": (str, "a text"),
    "choice": (str, "a text"),
    "host": (str, "a text"),
}


def choices(key: str) -> list[str]:
    """Return the values that a key of the type ``choice`` can have."""
    _kind, *values = rule_list(f"key.{key}")
    return values


def key_wrap_mapping(name: object) -> str:
    """Return one of :data:`KEY_WRAP_MAPPINGS`; the name of AWS's mechanism is accepted too.

    Raises:
        ValueError: for any other name.
    """
    letters = re.sub(r"[\s_-]", "", str(name).lower())
    short = re.sub(r"^(ckm)?(cloudhsm)?(aes)?(keywrap)?", "", letters)
    for mapping in KEY_WRAP_MAPPINGS:
        if mapping.replace("-", "") == short:
            return mapping
    raise ValueError(RULES["error.choice"] % ("aes_key_wrap_mapping", ", ".join(KEY_WRAP_MAPPINGS), name))


def check_structure(content: Any) -> None:
    """Check only the objects and lists that ``hsmbridge configure`` needs to correct the rest."""
    _check("ROOT", content, "the file", only=_STRUCTURE)
    if any("cluster" not in entry for entry in content.get("clusters", [])):
        raise ValueError(RULES["error.no_cluster"])


def check_values(content: Entry) -> None:
    """Check everything else that Java programs check."""
    _check("ROOT", content, "the file")

    identifiers = set()
    for cluster in (entry["cluster"] for entry in content.get("clusters", [])):
        for certificate, key in CLIENT_FILES:
            if (certificate in cluster) != (key in cluster):
                raise ValueError(RULES["error.half_pair"] % (certificate, key))
        if any("hostname" not in server for server in cluster.get("servers", [])):
            raise ValueError(RULES["error.host"] % "")

        name = cluster.get("cluster_id")
        if name in identifiers:
            if name is None:
                raise ValueError(RULES["error.unnamed_clusters"])
            raise ValueError(RULES["error.same_cluster"] % name)
        identifiers.add(name)


def _check(key: str, value: Any, name: str, only: tuple[str, ...] | None = None) -> None:
    """Check a value by the rule of its key; ``name`` is for messages, and ``only`` limits the members to check."""
    kind, *words = rule_list(f"key.{key}")
    if kind != "any":
        _require_type(kind, value, name)

    if kind in ("object", "list"):
        entries = value if kind == "list" else [value]
        for entry in entries:
            _require_type("object", entry, f"an element of {name}")
            for member in words:
                if member in entry and (only is None or member in only):
                    _check(member, entry[member], f'"{member}"', only)
    elif kind == "path" and not value.strip():
        raise ValueError(RULES["error.empty_path"] % key)
    elif kind == "path" and "\0" in value:
        raise ValueError(f"{name} is not a path")
    elif kind == "choice" and value not in words:
        raise ValueError(RULES["error.choice"] % (key, ", ".join(words), value))
    elif kind == "host" and not re.fullmatch(RULES["server.host"], value):
        raise ValueError(RULES["error.host"] % f': "{value}"')
    elif kind == "port" and not 1 <= value <= MAX_PORT:
        raise ValueError(RULES["error.port"] % MAX_PORT)


def _require_type(kind: str, value: Any, name: str) -> None:
    expected, description = _TYPES[kind]
    if type(value) is not expected:  # isinstance would accept a flag as a number
        raise ValueError(f"{name} must be {description}")
