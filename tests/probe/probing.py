"""Run the probe against a daemon, and read its result."""

import json
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

from bridge.jvm import find_jdk, jar_path, probe_path
from support.cli.command import ALICE, clean_environment
from support.short_lived import QUICK_START
from support.waiting import PATIENCE

STRICT = {"HSMBRIDGE_AS_AWS": "true"}


class Probed(NamedTuple):
    code: int
    output: str
    file: Path

    @property
    def result(self) -> Any:
        return json.loads(self.file.read_text())

    def having(self, outcome: str) -> list[str]:
        return [check["name"] for check in self.result["checks"] if check["outcome"] == outcome]

    def check(self, name: str) -> Any:
        return next(check for check in self.result["checks"] if check["name"] == name)


def command(out: Path, *options: object, jar: Path | None = None) -> list[str]:
    java = [find_jdk() / "bin/java", *QUICK_START, "-jar", probe_path()]
    return [*map(str, (*java, "--jar", jar or jar_path(), "--out", out, "--pause", "0", *options))]


def probe(home: Path, out: Path, *options: object, jar: Path | None = None, **variables: str) -> Probed:
    """Run the probe as alice, without asking. The home needs a daemon."""
    environment = clean_environment(home, {**ALICE, "HSMBRIDGE_AUTOSTART": "false", **variables})
    ran = subprocess.run(
        command(out, "--yes", *options, jar=jar), env=environment, capture_output=True, text=True, timeout=5 * PATIENCE
    )
    return Probed(ran.returncode, ran.stdout + ran.stderr, out)
