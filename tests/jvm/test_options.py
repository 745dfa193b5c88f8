"""The options of ``java``, and the ways to name a program, mean the same to ``hsmbridge java``."""

import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from short_lived import QUICK_START, for_tool

from bridge.jvm import jar_path
from bridge.jvm.java_options import parse
from bridge.jvm.jdk import release
from jvm.conftest import Runner
from jvm.test_endings import assert_same
from jvm.test_folders import jar_in


@pytest.mark.parametrize(
    "options",
    [
        "-showversion -XshowSettings:vm -Xmx1g -Xms16M -Xss2048k",
        "--show-version -splash:none.png",
        "--dry-run -showversion",
    ],
)
def test_options_print_and_go_on(runner: Runner, classes: Path, options: str) -> None:
    assert_same(runner, *options.split(), "-cp", str(classes), "Ending", "ran")


def test_the_hsm_is_there_after_them(runner: Runner, classes: Path) -> None:
    options = ["-XshowSettings:properties", "--show-module-resolution", "-Xdiag"]
    ran = runner.bridge("java", *QUICK_START, *options, "-cp", str(classes), "Ending", "provider")
    assert "\nroot java.logging " in f"\n{ran.stdout}"
    assert ran.stdout.endswith("\nCloudHSM\n")
    assert ran.stderr.startswith("Property settings:")


def test_options_can_stand_between_jar_and_its_file(runner: Runner, classes: Path, tmp_path: Path) -> None:
    jar = jar_in(tmp_path / "app", classes)
    ran = runner.bridge("java", "-jar", *QUICK_START, str(jar), "provider")
    assert ran.stdout == "CloudHSM\n", ran.stderr


def test_the_variable_and_files_with_arguments(runner: Runner, classes: Path, tmp_path: Path) -> None:
    (tmp_path / "path").write_bytes(b"# J\xf6rg's\n" + f'"{classes}'.encode())
    (tmp_path / "program").write_text('Ending "one \\\n    line\\\\\\t" "open\n@path # a comment\nself')
    preset = replace(runner, environment={**runner.environment, "JDK_JAVA_OPTIONS": r'-Dgreeting="a\b #" -Xmx64m'})
    assert_same(preset, "-cp", "@path", "@program", "@path", cwd=tmp_path)


@pytest.mark.parametrize("arguments", [["--disable-@files", "@Main"], ["@@Main"]])
def test_an_at_sign_can_mean_itself(arguments: list[str]) -> None:
    assert parse(arguments, {}).program == "@Main"


def test_a_script_runs(runner: Runner, tmp_path: Path) -> None:
    main = "public static void main(String[] a) { System.out.println(a[0]); }"
    (tmp_path / "script").write_text(f"#!/usr/bin/java --source 17\nclass Script {{ {main} }}")
    assert_same(runner, "--source 17", "script", "ran", cwd=tmp_path)


def compiled(runner: Runner, folder: Path, source: str, *options: str) -> None:
    (folder / "Main.java").write_text(source)
    javac = [runner.jdk / "bin" / "javac", *for_tool(*QUICK_START), *options, "Main.java"]
    subprocess.run(javac, cwd=folder, check=True, capture_output=True)


def test_a_main_class_may_mention_a_missing_library(runner: Runner, tmp_path: Path) -> None:
    source = """
    class Optional {}
    class Main {
      private Optional library;
      public static void main(String... a) { System.out.println(a[0]); }
    }"""
    compiled(runner, tmp_path, source)
    (tmp_path / "Optional.class").unlink()
    assert_same(runner, "-Djava.class.path=.", "Main", "no text: \udce4", cwd=tmp_path)


def test_a_dry_run_has_the_provider_and_needs_no_hsm(runner: Runner, tmp_path: Path) -> None:
    source = """class Main {
      public static void main(String[] a) {}
      public com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider provider() { return null; } }"""
    compiled(runner, tmp_path, source, "-cp", str(jar_path()))
    homeless = replace(runner, environment={**runner.environment, "HSMBRIDGE_HOME": str(tmp_path / "none")})
    ran = homeless.bridge("java", *QUICK_START, "--dry-run", "Main", cwd=tmp_path)
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, "", "")


def test_main_can_be_an_instance_method_where_java_allows_it(runner: Runner, tmp_path: Path) -> None:
    preview = ["--enable-preview", "--release", str(release(runner.jdk))]
    compiled(runner, tmp_path, 'class Main { void main() { System.out.println("ran"); } }', *preview)
    assert_same(runner, "--enable-preview", "Main", cwd=tmp_path)


def test_keytool_takes_such_options_too(runner: Runner) -> None:
    ran = runner.bridge("keytool", "-J--show-version", "-showinfo", "-tls")
    assert ran.stdout.startswith(runner.java("--version").stdout.splitlines()[0]), ran.stderr
