"""What the JDK's tools and the report say about the kept login."""

import json
from pathlib import Path

import pytest

from bridge.jvm import jar_path
from support.cli.command import BOB, Cli
from support.short_lived import compile_java_once

LISTING = ("-list", "-keystore", "NONE", "-storetype", "CloudHSM")


@pytest.fixture
def program(tmp_path_factory):
    """The arguments of java for Aliases.java."""
    classes = compile_java_once(Path(__file__).with_name("java"), tmp_path_factory)
    return "-cp", f"{jar_path()}:{classes}", "Aliases"


def report_of(home):
    return Cli(home, {}).ok("report --json")


def notes_of(home):
    return {note["row"] for note in report_of(home)["notes"]}


def test_keytool_uses_a_file_that_was_saved_on_windows_and_leaves_no_note(kept, home):
    file = home / "env.sh"
    file.write_bytes(file.read_text().replace("\n", ";\r\n").encode("utf-8-sig"))

    assert "0 entries" in kept.keytool(*LISTING)
    assert "kept-login" not in notes_of(home)


def test_the_tools_name_the_line_that_they_cannot_use(kept, home, program):
    (home / "env.sh").write_text('export HSM_USER=alice\nexport HSM_PASSWORD="$(echo wrong-password)"\n')
    named = f"hsmbridge: HSM_PASSWORD in line 2 of {home}/env.sh cannot be used"

    assert named in kept.keytool(*LISTING, code=1)
    assert named in kept.hosted("java", *program, quick=False, code=1)


def test_a_program_that_never_logs_in_gets_a_note_and_the_same_verdict(kept, home, program):
    kept.changed(**BOB).hosted("java", "--as-aws", *program, quick=False)
    with_variables = report_of(home)
    assert "kept-login" not in notes_of(home)

    kept.hosted("java", "--as-aws", *program, quick=False)

    assert "kept-login" in notes_of(home)
    assert report_of(home)["verdict"] == with_variables["verdict"]
    assert "kept-login" in Cli(home, {}).run("report").stdout


@pytest.mark.parametrize("step", ["login", "logout"])
def test_after_a_lent_login_the_provider_refuses_as_with_the_variables(kept, home, program, step):
    output = kept.changed(BOB=BOB["HSM_PASSWORD"]).hosted("java", *program, "random", step, quick=False, code=1)

    assert "IllegalStateException: Explict login unavailable using system credentials." in output
    assert "Call login before the first use" in output
    assert {"kept-login", "login-beside-credentials"} <= notes_of(home)


def test_credentials_that_come_too_late_leave_the_note(kept, home, program):
    kept.changed(BOB=BOB["HSM_PASSWORD"]).hosted("java", *program, "random", "properties", quick=False)

    assert "kept-login" in notes_of(home)


def test_a_program_that_logs_in_before_it_needs_to_gets_no_note(kept, home, program):
    kept.changed(BOB=BOB["HSM_PASSWORD"]).hosted("java", *program, "prepare", "login", "random", quick=False)

    assert "kept-login" not in json.dumps(report_of(home))


@pytest.mark.parametrize(("steps", "has_note"), [("use", True), ("use register use", True), ("register use", False)])
def test_a_program_that_uses_the_lent_provider_gets_a_note(kept, home, program, steps, has_note):
    kept.hosted("java", *program[:2], "Registration", *steps.split(), quick=False)

    assert ("lent-provider" in notes_of(home)) is has_note
    assert report_of(home)["verdict"] == "passes"
