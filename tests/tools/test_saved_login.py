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

    # Another program's late login withdraws only its own note.
    kept.changed(BOB=BOB["HSM_PASSWORD"]).hosted("java", *program, "random", "login", quick=False)
    assert "kept-login" in notes_of(home)


@pytest.mark.parametrize("steps", ["random properties", "random logout login"])
def test_a_program_that_logs_in_later_gets_no_note(kept, home, program, steps):
    output = kept.changed(BOB=BOB["HSM_PASSWORD"]).hosted("java", *program, *steps.split(), quick=False)

    assert "gets the kept login" in output
    assert "kept-login" not in json.dumps(report_of(home))
