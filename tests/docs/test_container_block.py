"""The blocks for Docker and Kubernetes, with processes in their place; tests/soak runs the image."""

import json
import re
import shlex
import sys
from pathlib import Path

import pytest

from bridge import __version__
from bridge.jvm import jar_path
from support.docs.container_steps import LOGIN, LOOKING_AROUND, SIGNING, START
from support.docs.pages import block
from support.docs.reader import reader
from support.paths import ROOT

pytestmark = pytest.mark.programs

(_ENTRYPOINT,) = re.findall(r"^ENTRYPOINT (.*)", (ROOT / "Containerfile").read_text(), re.MULTILINE)
_DOCKER = f"""
inside() {{ env -i PATH={Path(sys.executable).parent}:/usr/bin:/bin HSMBRIDGE_HOME="$TMPDIR/volume" "$@"; }}
docker() {{
    case $1 in
        run)
            while [ "$1" != hsmbridge ]; do shift; done
            inside {shlex.join(json.loads(_ENTRYPOINT)[2:])} "${{@:2}}" >"$TMPDIR/log" 2>&1 &
            ;;
        exec) inside "${{@:3}}" ;;
        cp) cp {shlex.quote(str(jar_path()))} "$3" ;;
        logs) cat "$TMPDIR/log" ;;
    esac
}}
export HSMBRIDGE_AUTOSTART=false
"""
_WAIT = "docker exec hsm hsmbridge aws login >/dev/null"
_KUBECTL = f"""
kubectl() {{
    case $1 in
        apply) test -f "$3" ;;
        rollout) docker run hsmbridge; {_WAIT} ;;
        exec) inside "${{@:4}}" ;;
        create) cat >"$4" ;;
        *) false ;;
    esac
}}
"""
_REPORT = 'docker exec hsm hsmbridge report --json | grep -q \'"verdict": "passes"\''
_STOP = "docker exec hsm hsmbridge aws --stop; wait"


def test_the_page_signs_a_jar_and_leads_to_the_console():
    # On a busy machine, the first login also prints that it is waiting.
    with reader() as newcomer:
        printed = newcomer.types(_DOCKER, START, _WAIT, *SIGNING[1:], *LOOKING_AROUND, _REPORT, _STOP)
        log = (newcomer.folder / "log").read_text()

    assert re.search(r"(?m)^[0-9a-f]{512}$", printed), printed
    assert {json.loads(line)["level"] for line in log.splitlines()} == {"INFO"}
    assert "code=" not in log


def test_without_a_container_it_does_not_ask_aws():
    no_container = "set +e; docker() { false; }; aws() { echo asked; }"

    with reader() as newcomer:
        assert newcomer.types(no_container, START, LOGIN.script, "echo end") == "end\n"


def test_the_options_for_production_make_a_fips_cluster_that_signs_too():
    start = block("container-fips").text

    with reader() as newcomer:
        status = newcomer.types(_DOCKER, start, _WAIT, *SIGNING[1:], "docker exec hsm hsmbridge status", _STOP)

    assert "mode fips" in status


def test_the_commands_for_kubernetes_create_a_key_and_a_login():
    """There is no Kubernetes here, so only the commands inside the pod run. The manifests have tests of their own."""
    blocks = (block("kubernetes-start"), block("kubernetes-login"), block("kubernetes-application"))

    with reader(in_a_clone=True) as newcomer:
        printed = newcomer.types(_DOCKER, _KUBECTL, *(each.text for each in blocks), _STOP)
        secret = (newcomer.folder / "hsm-login").read_text()

    assert '"label": "data"' in printed
    assert "\nHSM_PASSWORD=" in secret


def test_the_lines_for_gradle_name_this_version():
    assert f"'io.hsmbridge:hsmbridge-testcontainers:{__version__}'" in block("testcontainers-gradle").text
