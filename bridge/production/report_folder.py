"""The folder in which a run of tests leaves its report in all formats, so that a build needs no command."""

from __future__ import annotations

from pathlib import Path

from bridge.production.declarations import Declarations
from bridge.production.report_file import ReportFile
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_sarif import sarif_text
from bridge.store.disk.private_files import replace_file

VARIABLE = "HSMBRIDGE_REPORT_FOLDER"

JSON = "hsmbridge.json"
"""The file of the run. The others are made from it."""


def write_formats(folder: Path, content: ReportFile, module: str, *, verbose: bool) -> None:
    """Replace the files in SARIF and Markdown; ``module`` is a folder in the repository.

    Raises:
        OSError: if one cannot be written.
    """
    report = content.report(Declarations())
    texts = {
        "hsmbridge.sarif": sarif_text(report, Path(module), verbose=verbose, modules=content.modules),
        "hsmbridge.md": "\n".join(markdown_lines(report, verbose=verbose)),
    }
    for name, text in texts.items():
        replace_file(folder / name, f"{text}\n".encode(), private=False)
