"""The options of ``java``, and the ways to name a program, mean the same to ``hsmbridge java``."""

import shutil

import pytest

from bridge.jvm.java_options import parse
from bridge.jvm.jdk import release
from support.encodings import UNREAD_UNICODE
from support.jdk_choice import jdks
from support.short_lived import QUICK_START


@pytest.mark.parametrize(
    "options", ["-showversion -XshowSettings:vm -Xmx1g -Xms16M -Xss2048k", "--dry-run -showversion"]
)
def test_options_that_print_have_the_same_output(runner, classes, options):
    runner.assert_same(*options.split(), "-splash:none.png", "-cp", str(classes), "Ending", "ran")


def test_provider_is_registered_after_such_options(runner, classes):
    options = ["-XshowSettings:properties", "--show-module-resolution", "-Xdiag"]
    ran = runner.bridge("java", *QUICK_START, *options, "-cp", str(classes), "Ending", "provider")
    assert "\nroot java.logging " in f"\n{ran.stdout}"
    assert ran.stdout.endswith("\nCloudHSM\n")
    assert ran.stderr.startswith("Property settings:")


def test_variable_and_argument_files_are_parsed_alike(runner, classes, tmp_path):
    (tmp_path / "path").write_bytes(b"# J\xf6rg's\n" + f'"{classes}'.encode())
    (tmp_path / "program").write_text('-ea Ending "one \\\n    line\\\\\\t" "open\n@path # a comment\n\'self\'')
    preset = runner.with_variables(JDK_JAVA_OPTIONS=r'-Dgreeting="a\b #" -Xmx64m')
    preset.assert_same("-cp", "@path", "@program", "@path", cwd=tmp_path)


def test_argument_file_in_utf_32_is_refused_with_its_remedy(runner, tmp_path):
    (tmp_path / "program").write_text("Ending ran", "utf-32")

    ran = runner.bridge("java", "@program", cwd=tmp_path)

    assert f"program cannot be read: {UNREAD_UNICODE}." in ran.stderr
    assert "Traceback" not in ran.stderr


@pytest.mark.parametrize("arguments", [["--disable-@files", "@Main"], ["@@Main"]])
def test_at_sign_can_be_literal(arguments):
    assert parse(arguments, {}).program == "@Main"


def test_script_runs(runner, tmp_path):
    main = "public static void main(String[] a) { System.out.print(a[0]); }"
    (tmp_path / "script").write_text(f"#!/usr/bin/java --source 17\nclass Script {{ {main} }}")
    assert runner.bridge("java", *QUICK_START, "--source 17", "script", "ran", cwd=tmp_path).stdout == "ran"


def test_main_class_may_mention_a_missing_library(runner, classes, tmp_path):
    shutil.copy(classes / "Dependent.class", tmp_path)
    runner.assert_same("-Djava.class.path=.", "Dependent", "no text: \udce4", cwd=tmp_path)


def test_dry_run_has_the_provider_and_needs_no_hsm(runner, classes, tmp_path):
    homeless = runner.with_variables(HSMBRIDGE_HOME=str(tmp_path / "none"))
    ran = homeless.bridge("java", *QUICK_START, "--dry-run", "-cp", str(classes), "OwnProvider")
    assert ran.returncode == 0, ran.stderr
    assert ran.stdout == ""
    assert ran.stderr == ""


@pytest.mark.parametrize("runner", jdks()[-1:], ids=lambda jdk: jdk.name, indirect=True)
@pytest.mark.parametrize("name", ["StaticMain", "InstanceMain"])
def test_new_kinds_of_main_run_where_java_allows_them(runner, classes, name):
    """JEP 512: since JDK 25, main may be an instance method, not public, and without arguments."""
    assert (runner.assert_same("-cp", str(classes), name).returncode == 0) == (release(runner.jdk) >= 25)


def test_keytool_accepts_such_options_too(runner):
    ran = runner.bridge("keytool", "-J--show-version", "-showinfo", "-tls")
    assert ran.stdout.startswith(runner.java("--version").stdout.splitlines()[0]), ran.stderr


@pytest.mark.parametrize("tool", ["keytool", "jarsigner"])
def test_option_of_a_tool_without_its_value_is_named(runner, tool):
    ran = runner.bridge(tool, "-storetype", "CloudHSM", "-J-cp")

    assert ran.returncode == 1
    assert ran.stderr == "hsmbridge: The JVM's option --class-path needs a value: give it with another -J.\n"
