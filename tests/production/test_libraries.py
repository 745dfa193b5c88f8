"""A finding inside a library shows the team's own line, and a remedy with which the program passes."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from bridge.production.collection import collect
from bridge.production.judge import FailOn, judge
from support.cli.command import ALICE, clean_environment
from support.examples.projects import libraries
from support.needs import needs
from support.server.daemon import running
from support.tampering import new_home

pytestmark = [pytest.mark.programs, needs("mvn")]

SOURCES = Path(__file__).parent / "libraries"


@pytest.fixture(scope="module")
def judged(tmp_path_factory):
    """Runs the requests in one way, and returns the exit code and the judgement."""
    folder = tmp_path_factory.mktemp("libraries")
    home = new_home(folder / "home")
    jars = [jar_path(), *libraries(SOURCES, os.environ)]
    class_path = os.pathsep.join(map(str, (folder, *jars)))
    tools = find_jdk() / "bin"
    subprocess.run(
        [tools / "javac", "-proc:none", "-cp", class_path, "-d", folder, *SOURCES.glob("*.java")], check=True
    )
    environment = clean_environment(home, ALICE | {"HSMBRIDGE_AS_AWS": "true"})

    def run(way):
        ran = subprocess.run([tools / "java", "-cp", class_path, "Requests", way], env=environment, check=False)
        return ran.returncode, judge(collect(home, take=True))

    with running(home):
        yield run


@pytest.mark.parametrize(
    ("way", "name", "own_line", "remedy"),
    [
        ("cms-named", "algorithm-parameters", "open(Mail", "leave out `setProvider`"),
        ("cms-unnamed", "session-keys-never-destroyed", "open(Mail", "call `destroy` on it"),
        ("cms-sender", "session-keys-never-destroyed", "seal(Mail", "encrypt without `setProvider`"),
        ("sdk-aes", "gcm-iv-not-read", "seal(Vault", "Give `JceMasterKey` an RSA pair"),
    ],
)
def test_the_finding_has_the_teams_line_and_the_librarys_remedy(judged, way, name, own_line, remedy):
    _, judgement = judged(way)
    finding = {each["row"]: each for each in judgement.failing(FailOn.MAY_FAIL)}[name]
    (place,) = finding["places"]
    assert re.fullmatch(rf"(org.bouncy|com.amazon).* from {re.escape(own_line)}.java:\d+\), Requests.java:\d+", place)
    assert remedy in finding["remedy"]


@pytest.mark.parametrize("way", ["cms-destroys", "sdk-rsa"])
def test_with_the_remedy_the_program_decrypts_and_passes(judged, way):
    exit_code, judgement = judged(way)
    assert (exit_code, judgement.verdict) == (0, "passes")
