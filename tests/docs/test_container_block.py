"""The README's block for Docker, with processes in its place; tests/soak/test_container.py has the image."""

import json
import re
import shlex
import sys
from pathlib import Path

from bridge import __version__
from bridge.jvm import jar_path
from docs.pages import ROOT, block
from docs.reader import reader

CONTAINER = block("container").text
(_ENTRYPOINT,) = re.findall(r"^ENTRYPOINT (.*)", (ROOT / "Containerfile").read_text(), re.MULTILINE)
_DOCKER = f"""
inside() {{ env -i PATH={Path(sys.executable).parent}:/usr/bin:/bin HSMBRIDGE_HOME="$TMPDIR/volume" "$@"; }}
docker() {{
    case $1 in
        run) inside {shlex.join(json.loads(_ENTRYPOINT)[2:])} "${{@: -1}}" >"$TMPDIR/log" 2>&1 & ;;
        exec) inside "${{@:3}}" ;;
        cp) cp {shlex.quote(str(jar_path()))} "$3" ;;
    esac
}}
export HSMBRIDGE_AUTOSTART=false
"""
_REPORT = 'docker exec hsm hsmbridge report --json | grep -q \'"verdict": "passes"\''


def test_pasted_at_once_it_signs_a_jar():
    with reader() as newcomer:
        printed = newcomer.types(_DOCKER, CONTAINER, _REPORT, "docker exec hsm hsmbridge aws --stop", "wait")
        assert re.search(r"(?s)\tACTIVE\n.*jar signed\..*jar verified\..*\n[0-9a-f]{512}\n$", printed), printed
        assert {json.loads(line)["level"] for line in (newcomer.folder / "log").read_text().splitlines()} == {"INFO"}


def test_without_a_container_it_does_not_ask_aws():
    login = CONTAINER.partition("docker cp")[0]
    with reader() as newcomer:
        assert newcomer.types("set +e", "docker() { false; }; aws() { echo asked; }", login, "echo end") == "end\n"


def test_the_steps_for_windows_name_this_version():
    assert f"'io.hsmbridge:hsmbridge-testcontainers:{__version__}'" in (ROOT / "docs/containers.md").read_text()
