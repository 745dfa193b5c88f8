"""Who uses a container is told what to do with the container, at every door, and not to create a local HSM."""

import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from bridge.jvm import jar_path, jdk
from bridge.server.status import read_status
from bridge.store.disk.layout import CUSTOMER_CA, IDENTITY
from support.aws.container import Container
from support.cli.command import clean_environment, process, run
from support.server.daemon import short_home

LOG_IN = "set the variables that `docker exec CONTAINER hsmbridge aws login` prints."

PROGRAM = """
public class Main {
  public static void main(String[] arguments) throws Exception {
    new com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider();
  }
}
"""
DOORS = {
    "java": f"java -cp {jar_path()} Main.java",
    "command": "python -m bridge.cli keys",
    "keytool": "python -m bridge.cli keytool -list -storetype CloudHSM -keystore NONE -storepass unused",
}
LOGINS = {"sh": ". ./login.sh", "env": "set -a; . ./login.env"}


class Terminal:
    """A shell in a folder that has the logins to a container, which has stopped since."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "Main.java").write_text(PROGRAM)

        with Container(folder / "old") as old:
            self.port = old.port
            for form in LOGINS:
                (folder / f"login.{form}").write_text(old.run_here("aws", "login", "--format", form))

    def failure(self, login: str, door: str) -> str:
        """Return what a door prints after a login."""
        environment = clean_environment(self.folder / "none", {"TMPDIR": str(self.folder)})
        environment["PATH"] = f"{Path(sys.executable).parent}:{environment['PATH']}"
        command = ["sh", "-c", f"{login}; {DOORS[door]}"]

        ran = subprocess.run(command, env=environment, cwd=self.folder, capture_output=True, text=True)
        assert ran.returncode == 1
        return ran.stderr + ran.stdout


@pytest.fixture(scope="module")
def terminal(tmp_path_factory: pytest.TempPathFactory) -> Terminal:
    return Terminal(tmp_path_factory.mktemp("terminal"))


@pytest.mark.parametrize("form", LOGINS)
def test_stopped_container_must_be_started(terminal, form):
    for door in DOORS:
        printed = terminal.failure(LOGINS[form], door)

        assert "Start its container" in printed, door
        assert "hsmbridge serve" not in printed, door


@pytest.mark.parametrize("form", LOGINS)
def test_new_container_needs_a_new_login(terminal, form):
    # Below tmp_path, the path of the cluster's socket would be too long.
    with (
        tempfile.TemporaryDirectory(prefix="hb", dir="/tmp") as folder,
        Container(Path(folder, "new"), "--hsm-ports", str(terminal.port)),
    ):
        for door in DOORS:
            printed = terminal.failure(LOGINS[form], door)

            assert f"as every new container has. Log in again: {LOG_IN}" in printed, door
            assert "hsmbridge certs" not in printed, door


@pytest.mark.parametrize("door", DOORS)
def test_new_terminal_needs_an_hsm_or_a_login(terminal, door):
    printed = terminal.failure("true", door)

    assert "hsmbridge init" in printed
    assert f"If your HSM is in a container, log in to it instead: {LOG_IN}" in printed


def test_keytool_runs_outside_the_container(monkeypatch):
    monkeypatch.setattr(jdk, "OLDEST", 1000)
    monkeypatch.setenv("HSMBRIDGE_CONTAINER", "1")

    with pytest.raises(jdk.NoJdk, match=r"has no Java\. Run keytool, jarsigner and java outside of it"):
        jdk.find_jdk()


@pytest.mark.parametrize(
    ("variables", "remedy"),
    [
        ({}, "For tests with temporary HSMs, set HSMBRIDGE_REPORT=FILE for them"),
        (
            {"HSMBRIDGE_REPORT": "/r/hsm.json"},
            "For the tests that wrote HSMBRIDGE_REPORT, run `hsmbridge report --check /r/",
        ),
        (
            {"HSMBRIDGE_ENDPOINT": "localhost:2223"},
            "For a container, run `docker exec CONTAINER hsmbridge report --check`",
        ),
    ],
)
def test_report_without_an_hsm_says_where_the_uses_are(tmp_path, variables, remedy):
    result = run(tmp_path, variables, "report", "--check")

    assert result.exit_code == 1
    assert f"and so no report. {remedy}" in result.stderr
    assert "init" not in result.stderr


@pytest.mark.parametrize("command", ["console --timeout 0", "fault kms encrypt ThrottlingException"])
def test_command_for_the_server_belongs_into_the_container(tmp_path, command):
    result = run(tmp_path, {"HSMBRIDGE_ENDPOINT": "localhost:2223"}, "aws", *command.split())

    assert "run this there, with `docker exec CONTAINER` in front." in result.stderr


@pytest.mark.parametrize(
    ("command", "variables"),
    [
        ("login --timeout 0", {}),
        ("--status", {}),
        ("fault kms encrypt ThrottlingException", {"HSMBRIDGE_ENDPOINT": "localhost:2223"}),
    ],
)
def test_forgotten_docker_exec_does_not_change_the_remedy_of_report(tmp_path, command, variables):
    run(tmp_path, variables, "aws", *command.split())

    result = run(tmp_path, variables, "report", "--check")

    assert "docker exec CONTAINER hsmbridge report --check" in result.stderr


@pytest.mark.parametrize(
    ("command", "variables", "remedy"),
    [
        ("report --check", {"HSMBRIDGE_ENDPOINT": "localhost:2223"}, "docker exec CONTAINER hsmbridge report --check"),
        ("report --clear", {"HSMBRIDGE_ENDPOINT": "localhost:2223"}, "docker exec CONTAINER hsmbridge report --clear"),
        ("fault --busy", {"HSMBRIDGE_ENDPOINT": "localhost:2223"}, "docker exec CONTAINER hsmbridge fault"),
        ("report --check", {"HSMBRIDGE_REPORT": "/r/hsm.json"}, "hsmbridge report --check /r/hsm.json"),
    ],
)
def test_local_hsm_does_not_silently_stand_in_for_that_of_the_tests(tmp_path, command, variables, remedy):
    login = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_USER": "alice", "HSM_PASSWORD": "a-password"}
    run(tmp_path, login, "init")
    used = run(tmp_path, login, "key", "generate-symmetric", "aes", "--label=data", "--key-length-bytes=32")
    assert used.exit_code == 0

    by_default = run(tmp_path, variables, *command.split())
    chosen = run(tmp_path, variables, *command.split(), "--home", tmp_path)

    assert remedy in by_default.stderr
    assert chosen.stderr == ""


@pytest.mark.parametrize(("option", "warns"), [("--listen=0", False), ("--on-demand", True)])
def test_no_warning_if_the_endpoint_may_be_the_home_s_own_daemon(pristine_home, option, warns):
    with short_home(pristine_home) as home:
        run(home, {}, "certs", "create")
        assert process(home, {}, "serve", option).returncode == 0
        try:
            endpoint, *_ = read_status(home).facts.get("listen") or ["localhost:2223"]
            result = run(home, {"HSMBRIDGE_ENDPOINT": endpoint}, "report")
        finally:
            process(home, {}, "serve", "--stop")

    assert ("docker exec" in result.stderr) is warns


@pytest.mark.parametrize(
    ("command", "remedy"),
    [
        ("aws start", "`hsmbridge aws`"),
        ("aws stop", "`hsmbridge aws --stop`"),
        ("aws status", "`hsmbridge aws --status`"),
        ("serve stop", "`hsmbridge serve --stop`"),
    ],
)
def test_verb_of_other_servers_gets_the_command_that_works(tmp_path, command, remedy):
    result = run(tmp_path, {}, *command.split())

    assert result.exit_code == 2
    assert remedy in result.stderr


@pytest.mark.parametrize(("login", "code"), [("own", 3), ("other", 1)])
@pytest.mark.parametrize("variable", ["HSMBRIDGE_TLS_CA", "HSMBRIDGE_TLS_CA_DATA"])
def test_a_home_with_a_server_is_not_checked_in_the_place_of_another_container(two_containers, login, code, variable):
    (authority,) = two_containers[login].home.glob(f"clusters/*/{IDENTITY}/{CUSTOMER_CA}")
    value = authority.read_text() if variable.endswith("DATA") else str(authority)
    variables = {"HSMBRIDGE_ENDPOINT": "localhost:2223", variable: value}
    run(two_containers["own"].home, {}, "report", "--clear")
    assert run(two_containers["own"].home, variables, "report", "--check").exit_code == code


@pytest.fixture(scope="module")
def two_containers(tmp_path_factory):
    folder = tmp_path_factory.mktemp("containers")
    with Container(folder / "own") as own, Container(folder / "other") as other:
        yield {"own": own, "other": other}
