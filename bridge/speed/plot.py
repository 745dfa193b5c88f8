"""``--plot``: draw results with matplotlib, which the extra ``plot`` installs."""

from __future__ import annotations

import importlib.util
import os
import statistics
from collections.abc import Sequence
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.installation import command_to_add
from bridge.speed.measurement import Result
from bridge.system.path_checks import exists, is_dir

_INCHES_PER_BAR = 0.28


def check_can_plot(path: Path) -> None:
    """Check the file and matplotlib before anything is measured.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file is no SVG or PNG, or cannot be written; ``FUNCTION_FAILED`` without
            matplotlib.
    """
    if path.suffix not in (".svg", ".png"):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A plot is an .svg or a .png file, not {path.name}.")

    folder = path.absolute().parent
    if not is_dir(folder) or not _is_writable(path):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path} cannot be written: choose another folder for the plot.")

    if importlib.util.find_spec("matplotlib") is None:
        message = f"--plot needs matplotlib. Install it with `{command_to_add('plot')}`."
        raise HsmError(ReturnCode.FUNCTION_FAILED, message)


def _is_writable(path: Path) -> bool:
    if exists(path):
        return os.access(path, os.W_OK)
    return os.access(path.absolute().parent, os.W_OK)


def draw_plot(results: Sequence[Result], path: Path) -> None:
    """Draw the time per operation: a bar for each contender, with a line from its fastest to its slowest round."""
    from matplotlib.figure import Figure

    bars = [(f"{result.case}  {name}", name, rates) for result in results for name, rates in result.rates.items()]
    names = list(dict.fromkeys(name for _, name, _ in bars))

    figure = Figure(figsize=(10, 1.2 + _INCHES_PER_BAR * len(bars)), layout="constrained")
    axes = figure.subplots()
    for row, (_, name, rates) in enumerate(bars):
        times = [1e6 / rate for rate in rates]
        middle = 1e6 / statistics.median(rates)
        error_bar = [[middle - min(times)], [max(times) - middle]]
        axes.barh(row, middle, xerr=error_bar, color=f"C{names.index(name)}", error_kw={"elinewidth": 0.8})

    axes.set_yticks(range(len(bars)), [label for label, _, _ in bars])
    axes.invert_yaxis()
    axes.set_xscale("log")
    axes.set_xlabel("µs per operation (median of the rounds; the line goes from the fastest to the slowest)")
    axes.set_title("hsmbridge speed")
    figure.savefig(path)
