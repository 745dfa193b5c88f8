"""Login with system credentials, in Java programs that have a JVM of their own."""

from pathlib import Path

import pytest

from bridge.engine import Attribute, Hsm
from bridge.jvm import find_jdk
from bridge.store.home.stored_counts import read_uses
from support.encodings import UNREAD_UNICODE
from support.jvm.runner import Runner, environment_of
from support.transport import over_socket
from support.users import PASSWORDS, log_in

pytestmark = pytest.mark.programs

EXPLICIT = "java.lang.IllegalStateException: Explict login unavailable using system credentials."
UNSET = (
    " They come from the environment, for example after loading env.sh. "
    "If the program logs in itself, unset HSM_USER and HSM_PASSWORD before you start it."
)
FAILED = (
    "com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException: "
    "Incorrect credentials are passed for this operation: Incorrect authentication credentials."
)


def run(runner: Runner, classes: Path, *arguments: str) -> list[str]:
    """Run a program that must end well, and return its lines."""
    ran = runner.program("-cp", str(classes), *arguments)
    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    assert not any(password.decode() in ran.stdout for password in PASSWORDS.values())
    return ran.stdout.splitlines()


def labels_of(hsm: Hsm, name: str) -> list[object]:
    session = log_in(hsm, name)
    return [session.attributes(handle)[Attribute.LABEL] for handle in session.find({})]


@pytest.mark.both_transports
def test_environment_logs_in_and_explicit_login_is_unavailable(home, classes, open_hsm):
    """A user without a password in the system properties does not count."""
    runner = Runner(find_jdk(), environment_of(home, find_jdk()))
    lines = run(runner, classes, "-DHSM_USER=bob", "Login", "login", "logout", "new", "new", "keep=by alice")
    # A host's registered provider makes way for the first one that the program makes.
    hosted = "false" if over_socket() else "true"
    assert lines == [
        f"login: {EXPLICIT}{UNSET}",
        f"logout: {EXPLICIT}{UNSET}",
        f"new: shares keys true, is added {hosted}",
        "new: shares keys true, is added false",
        "keep=by alice: kept",
    ]
    assert labels_of(open_hsm(), "alice") == ["by alice"]
    assert labels_of(open_hsm(), "bob") == []


def test_system_properties_override_the_environment(home, classes, open_hsm):
    runner = Runner(find_jdk(), environment_of(home, find_jdk()))
    properties = ["-DHSM_USER=bob", f"-DHSM_PASSWORD={PASSWORDS['bob'].decode()}"]
    assert run(runner, classes, *properties, "Login", "keep=by bob", "login") == [
        "keep=by bob: kept",
        f"login: {EXPLICIT}",
    ]
    assert labels_of(open_hsm(), "alice") == []
    assert labels_of(open_hsm(), "bob") == ["by bob"]


def test_wrong_properties_fail_in_the_constructor(home, classes):
    environment = environment_of(home, find_jdk())
    del environment["HSM_USER"], environment["HSM_PASSWORD"]
    steps = ["keep=early", "user=alice", "password=wrong-password", "new"]
    lines = run(Runner(find_jdk(), environment), classes, "Login", *steps, "user=bob", "new", "keep=late")
    assert lines[0].startswith("keep=early: com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException: Log in")
    assert lines[3].startswith(f"new: {FAILED}")
    assert lines[5].startswith(f"new: {FAILED}")
    assert lines[6].startswith("keep=late: com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException")


@pytest.mark.in_process("a host's registered provider shares its session with the first one that a program makes")
def test_credentials_set_by_a_program_also_log_in_the_registered_provider(home, classes, open_hsm):
    environment = environment_of(home, find_jdk())
    password = environment.pop("HSM_PASSWORD")
    runner = Runner(find_jdk(), {**environment, "SECRET": password})
    assert run(runner, classes, "Login", "user=alice", "password-in=SECRET", "new", "keep=mine", "logout")[2:] == [
        "new: shares keys true, is added true",
        "keep=mine: kept",
        f"logout: {EXPLICIT}",
    ]
    assert labels_of(open_hsm(), "alice") == ["mine"]


@pytest.mark.parametrize(("variables", "owner"), [((), "bob"), (("HSM_USER", "HSM_PASSWORD"), "alice")])
def test_file_on_the_class_path_logs_in_unless_the_environment_does(
    home, classes, open_hsm, tmp_path, variables, owner
):
    login = f"HSM_PARTITION = PARTITION_1\nHSM_USER = bob\nHSM_PASSWORD = {PASSWORDS['bob'].decode()}\n"
    (tmp_path / "HsmCredentials.properties").write_text(login)
    environment = environment_of(home, find_jdk())
    for name in {"HSM_USER", "HSM_PASSWORD"}.difference(variables):
        del environment[name]

    lines = run(Runner(find_jdk(), environment), Path(f"{classes}:{tmp_path}"), "Login", "keep=mine", "login")

    advice = UNSET if owner == "alice" else ""  # unsetting the variables does not help against the file
    assert lines == ["keep=mine: kept", f"login: {EXPLICIT}{advice}"]
    assert labels_of(open_hsm(), owner) == ["mine"]


@pytest.mark.parametrize(
    ("encoding", "first_line", "is_finding"),
    [
        ("latin-1", "# é\r\n", False),
        ("utf-8-sig", "# a comment\r\n", False),
        ("utf-8-sig", "", True),
        ("utf-16", "", True),
    ],
)
def test_file_logs_in_as_editors_save_it(home, classes, tmp_path, encoding, first_line, is_finding):
    login = f"{first_line}HSM_USER = bob\r\nHSM_PASSWORD = {PASSWORDS['bob'].decode()}\r\n"
    (tmp_path / "HsmCredentials.properties").write_bytes(login.encode(encoding))
    environment = environment_of(home, find_jdk())
    del environment["HSM_USER"], environment["HSM_PASSWORD"]

    lines = run(Runner(find_jdk(), environment), Path(f"{classes}:{tmp_path}"), "Login", "keep=mine")

    assert lines == ["keep=mine: kept"]
    assert ("credentials-not-latin1" in {use.name for use in read_uses(home)}) == is_finding


def test_file_in_utf_32_is_logged_with_its_remedy(home, classes, tmp_path):
    login = f"HSM_USER = bob\nHSM_PASSWORD = {PASSWORDS['bob'].decode()}\n"
    (tmp_path / "HsmCredentials.properties").write_text(login, "utf-32")
    environment = environment_of(home, find_jdk())
    del environment["HSM_USER"], environment["HSM_PASSWORD"]

    ran = Runner(find_jdk(), environment).program("-cp", f"{classes}:{tmp_path}", "Login", "keep=mine")

    assert "AuthenticationException" in ran.stdout
    assert f"HsmCredentials.properties cannot be read, so it logs nobody in: {UNREAD_UNICODE}" in ran.stderr


@pytest.mark.parametrize("line", ["HSM_PASSWORD = hidden\\uXYZW", "HSM_PASWORD = hidden"])
def test_damaged_file_on_the_class_path_is_logged_without_its_content(home, classes, tmp_path, line):
    (tmp_path / "HsmCredentials.properties").write_text(f"HSM_USER = bob\n{line}\n")
    environment = environment_of(home, find_jdk())
    del environment["HSM_USER"], environment["HSM_PASSWORD"]

    ran = Runner(find_jdk(), environment).program("-cp", f"{classes}:{tmp_path}", "Login", "keep=mine")

    assert "AuthenticationException" in ran.stdout
    assert "HsmCredentials.properties cannot be read" in ran.stderr
    assert "hidden" not in ran.stderr
