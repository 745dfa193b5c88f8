"""Java programs under ``hsmbridge java``: who is logged in, and ML-DSA beside the JDK's."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import PASSWORDS, log_in
from jdk_choice import jdks
from jvm.conftest import Runner, environment_of
from transport import over_socket

from bridge.engine import Attribute, Hsm
from bridge.jvm import find_jdk
from bridge.jvm.jdk import release

EXPLICIT = "java.lang.IllegalStateException: Explict login unavailable using system credentials."
FAILED = (
    "com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException: "
    "Incorrect credentials are passed for this operation: Incorrect authentication credentials."
)


def run(runner: Runner, classes: Path, *arguments: str) -> list[str]:
    """Run a program that must end well, and return its lines."""
    ran = runner.program("-cp", str(classes), *arguments)
    assert (ran.returncode, ran.stderr) == (0, ""), ran
    assert not any(password.decode() in ran.stdout for password in PASSWORDS.values())
    return ran.stdout.splitlines()


def kept_by(hsm: Hsm, name: str) -> list[object]:
    session = log_in(hsm, name)
    return [session.attributes(handle)[Attribute.LABEL] for handle in session.find({})]


def test_the_environment_logs_in_and_explicit_login_is_unavailable(
    home: Path, classes: Path, open_hsm: Callable[[], Hsm]
) -> None:
    lines = run(
        Runner(find_jdk(), environment_of(home, find_jdk())),
        classes,
        "Login",
        "login",
        "logout",
        "new",
        "new",
        "keep=by alice",
    )
    # A host's registered provider makes way for the first one that the program makes.
    hosted = "false" if over_socket() else "true"
    assert lines == [
        f"login: {EXPLICIT}",
        f"logout: {EXPLICIT}",
        f"new: shares keys true, is added {hosted}",
        "new: shares keys true, is added false",
        "keep=by alice: kept",
    ]
    assert kept_by(open_hsm(), "alice") == ["by alice"]
    assert kept_by(open_hsm(), "bob") == []


def test_system_properties_count_before_the_environment(home: Path, classes: Path, open_hsm: Callable[[], Hsm]) -> None:
    runner = Runner(find_jdk(), environment_of(home, find_jdk()))
    properties = ["-DHSM_USER=bob", f"-DHSM_PASSWORD={PASSWORDS['bob'].decode()}"]
    assert run(runner, classes, *properties, "Login", "keep=by bob", "login") == [
        "keep=by bob: kept",
        f"login: {EXPLICIT}",
    ]
    assert kept_by(open_hsm(), "alice") == []
    assert kept_by(open_hsm(), "bob") == ["by bob"]


def test_a_user_without_password_in_the_properties_leaves_it_to_the_environment(
    home: Path, classes: Path, open_hsm: Callable[[], Hsm]
) -> None:
    runner = Runner(find_jdk(), environment_of(home, find_jdk()))
    assert run(runner, classes, "-DHSM_USER=bob", "Login", "keep=whose") == ["keep=whose: kept"]
    assert kept_by(open_hsm(), "alice") == ["whose"]


def test_wrong_properties_fail_in_the_constructor_and_right_ones_log_in(home: Path, classes: Path) -> None:
    environment = environment_of(home, find_jdk())
    del environment["HSM_USER"], environment["HSM_PASSWORD"]
    steps = ["keep=early", "user=alice", "password=wrong-password", "new"]
    lines = run(Runner(find_jdk(), environment), classes, "Login", *steps, "user=bob", "new", "keep=late")
    assert lines[0].startswith("keep=early: com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException: Log in")
    assert lines[3].startswith(f"new: {FAILED}")
    assert lines[5].startswith(f"new: {FAILED}")
    assert lines[6].startswith("keep=late: com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException")


@pytest.mark.in_process("a host's registered provider shares its session with the first one that a program makes")
def test_credentials_that_a_program_sets_serve_the_registered_provider_too(
    home: Path, classes: Path, open_hsm: Callable[[], Hsm]
) -> None:
    environment = environment_of(home, find_jdk())
    password = environment.pop("HSM_PASSWORD")
    runner = Runner(find_jdk(), {**environment, "SECRET": password})
    assert run(runner, classes, "Login", "user=alice", "password-in=SECRET", "new", "keep=mine", "logout")[2:] == [
        "new: shares keys true, is added true",
        "keep=mine: kept",
        f"logout: {EXPLICIT}",
    ]
    assert kept_by(open_hsm(), "alice") == ["mine"]


@pytest.mark.parametrize("jdk", [jdk for jdk in jdks() if release(jdk) >= 24], ids=lambda jdk: f"jdk{release(jdk)}")
def test_ml_dsa_is_the_same_as_the_jdks(home: Path, classes: Path, jdk: Path) -> None:
    """JDK 24 is the first that has ML-DSA."""
    lines = run(Runner(jdk, environment_of(home, jdk)), classes, "MlDsaBothWays")
    assert lines == ["ML-DSA-44: 24", "ML-DSA-65: 24", "ML-DSA-87: 24"]


@pytest.mark.parametrize("jdk", jdks()[-1:], ids=lambda jdk: f"jdk{release(jdk)}")
def test_keys_of_every_kind_name_their_parameters(home: Path, classes: Path, jdk: Path) -> None:
    names = {"RSA": "null", "EC": "secp256r1", "Ed25519": "Ed25519", "ML-DSA": "ML-DSA-65"}
    names |= {name: name for name in ("ML-DSA-44", "ML-DSA-87")}
    lines = run(Runner(jdk, environment_of(home, jdk)), classes, "KeyParameters", *names)
    assert lines == [name for name in names.values() for _ in ("public", "private")]
