"""The tables of docs/java/libraries.md. ``PYTHONPATH=tests python -m junit.trials.table`` writes them into the page."""

import importlib
import re
from pathlib import Path

from bridge.engine.findings.rules.libraries.remedy import PAGE, path_of
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from junit.trials.running import Result, Trial, jars_in
from support.paths import ROOT

GROUPS = ("tokens", "tls", "documents", "data", "signing")

_HEAD = "| library | use | result | finding |\n| --- | --- | --- | --- |\n"
_TABLE = re.compile(re.escape(_HEAD) + r"(?:\|.*\n)*")


def group(name: str):
    """Return the module of a group's tests."""
    return importlib.import_module(f"junit.trials.test_{name}")


def with_tables(page: str) -> str:
    """Return the page with the trials of each group in its table."""
    tables = iter(map(_table, GROUPS))
    return _TABLE.sub(lambda _: next(tables), page)


def libraries_of(name: str) -> dict[Trial, str]:
    """Return the library of each trial of a group, with its version."""
    folder = group(name).FOLDER
    return {
        trial: f"{trial.library} {_version(trial.artifact, jars_in(folder / trial.versions))}"
        if trial.artifact
        else trial.library
        for trial in group(name).TRIALS
    }


def _table(name: str) -> str:
    return _HEAD + "".join(_row(trial, library) for trial, library in libraries_of(name).items())


def _row(trial: Trial, library: str) -> str:
    finding = f"[{trial.finding}](../reference/findings.md#{trial.finding})" if trial.finding else ""
    return f"| {library} | {trial.use} | {_result(trial)} | {finding} |\n".replace("|  |", "| |")


def _version(artifact: str, jars: list[Path]) -> str:
    (version,) = [match[1] for jar in jars if (match := re.fullmatch(rf"{artifact}-(\d.*)\.jar", jar.name))]
    return version.removesuffix(".Final")


def _result(trial: Trial) -> str:
    if trial.result is Result.WORKS:
        return trial.result
    is_habit = trial.result is Result.FAILS and trial.finding and FINDINGS[trial.finding].effect is Effect.HABIT
    words = "harms under load" if is_habit else trial.result
    if trial.see.startswith("#"):
        return f"{words}: [{'remedy' if trial.remedied else 'no remedy'}]({trial.see})"
    return f"{words}: [`{Path(trial.see).name.removesuffix('.java')}`](../../{path_of(trial.see)})"


if __name__ == "__main__":
    file = ROOT / PAGE
    file.write_text(with_tables(file.read_text(encoding="utf-8")), encoding="utf-8")
