"""The name of a run of tests, which a variable gives it."""

import hashlib
import re
from collections.abc import Callable
from itertools import groupby

from bridge.locate.rules import rule_list
from bridge.text import setting

RUN = "HSMBRIDGE_RUN"

_NAMES = rule_list("run.variables")

RUN_VARIABLES = tuple(tuple(names) for _, names in groupby(_NAMES, key=lambda name: name.partition("_")[0]))
"""The first group whose first variable is set names the run. The rule ``daemon.variables`` lets them through."""

KEPT_RUNS = 16
"""A file or a home keeps the results of so many other named runs."""


def named_run(variable: Callable[[str], str] = setting) -> str:
    """Return the run that the environment names, such as ``CI_PIPELINE_ID=7``; empty if it names none."""
    for names in RUN_VARIABLES:
        if variable(names[0]).strip():
            return " ".join(f"{name}={variable(name).strip()}" for name in names)
    return ""


def is_named(run: str) -> bool:
    """Return whether a text is from :func:`named_run`."""
    return "=" in run


def run_variables() -> str:
    """Return the option of the protocol by which a client names its run."""
    return "".join(f"{name}={re.sub('[^ -~]', '?', setting(name))}\n" for name in _NAMES if setting(name))


def run_of_client(variables: str) -> str:
    """Return the run of a client's :func:`run_variables`."""
    values = dict(line.partition("=")[::2] for line in variables.splitlines())
    return named_run(lambda name: values.get(name, ""))


def run_digest(run: str) -> str:
    """Return a run's part of a file's name. It ignores spaces, and what clients send as ``?``."""
    return hashlib.sha256(re.sub("[^!-~]|[?]", "", run).encode()).hexdigest()[:16]
