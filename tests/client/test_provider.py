"""A tree's jar, also in the place of AWS's jar inside an application."""

import re
import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from bridge.production.collection import collect
from support.cli.command import ADMIN, answer, run
from support.client_trees import Tree, running_cluster
from support.docs.pages import block
from support.jdk_choice import jdks
from support.mounting import mount_namespace, with_own_opt
from support.needs import needs
from support.short_lived import QUICK_START

_AWS_PROVIDER = """
package com.amazonaws.cloudhsm.jce.provider;

public class CloudHsmProvider extends java.security.Provider {
  public CloudHsmProvider() {
    super("CloudHSM", "5", "");
    throw new UnsatisfiedLinkError("this stands in for AWS's jar");
  }
}
"""


def outcomes(
    tree: Tree, classes: Path, *steps: str, jar: Path | None = None, options: tuple[str, ...] = ()
) -> list[str]:
    ran = tree.java(*options, "-cp", f"{classes}:{jar or tree.jar}", "App", *steps)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout.splitlines()


def shaded(file: Path, folders: list[Path], jar: Path | None = None) -> Path:
    """Write one jar with the classes of folders and all entries of another jar, as the shade plugin does."""
    with zipfile.ZipFile(file, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Main-Class: App\n")
        for folder in folders:
            for path in folder.rglob("*.class"):
                archive.write(path, path.relative_to(folder))
        if jar:
            with zipfile.ZipFile(jar) as source:
                for name in set(source.namelist()) - {"META-INF/MANIFEST.MF"}:
                    archive.writestr(name, source.read(name))
    return file


def test_switches_need_no_password_and_hold_for_this_client_only(tree, cluster, classes, tmp_path):
    clear, ecdh = outcomes(tree, classes, "clear", "ecdh")
    assert clear == "null"
    assert "`configure-jce --enable-ecdh-without-kdf` switches it on" in ecdh
    assert re.search(r"ERROR .* KeyAgreement\.generateSecret: 0x\w{8} ECDH without a KDF is off", tree.log("jce"))

    tree.configure("jce", "--enable-clear-key-extraction-in-software", "--enable-ecdh-without-kdf")
    assert outcomes(tree, classes, "clear", "ecdh") == ["bytes", "32 bytes"]
    other = Tree(tmp_path / "other")
    other.use(cluster)
    assert outcomes(other, classes, "clear") == ["null"]


def test_the_settings_of_the_hsm_do_not_switch_a_client_on(new_tree, classes):
    with running_cluster() as own:
        answer(run(own.home, ADMIN, "configure", "--enable-clear-key-extraction-in-software"))
        new_tree.use(own)
        assert outcomes(new_tree, classes, "clear") == ["null"]


def test_weak_hashes_are_a_switch_in_fips_mode(new_tree, strict, classes):
    new_tree.use(strict)
    assert outcomes(new_tree, classes, "SHA1")[0].startswith("refused")
    new_tree.configure("jce", "--enable-ecdsa-with-weak-hash-function")
    assert outcomes(new_tree, classes, "SHA1") == ["signed"]


def test_a_program_with_its_own_server_gets_the_settings_of_the_file(new_tree, cluster, classes):
    new_tree.configure("jce", "--hsm-ca-cert", cluster.ca, "--enable-clear-key-extraction-in-software")
    assert outcomes(new_tree, classes, "clear", options=(f"-Dport={cluster.port}",)) == ["bytes"]


def test_a_jar_that_a_build_made_of_it_finds_the_tree(tree, classes, tmp_path):
    application = shaded(tmp_path / "application.jar", [classes], tree.jar)
    assert tree.java("-jar", application, "SHA256").stdout == "signed\n"

    # AWS's package replaces the tools, and its file leads to production.
    (tree.root / "bin/configure-jce").write_bytes(b"\x7fELF")
    ran = tree.java("-jar", application, "SHA256")
    assert ran.returncode == 1
    assert "It never reads the files of AWS's client" in ran.stderr


@pytest.mark.smoke
def test_a_moved_tree_is_used_where_it_is(tree, classes, tmp_path):
    moved = Path(shutil.copytree(tree.root, tmp_path / "moved", symlinks=True))
    tree.config("jce").unlink()
    assert outcomes(tree, classes, "SHA256", jar=moved / "lib/cloudhsm-jce.jar") == ["signed"]


@pytest.mark.parametrize("jdk", jdks(), ids=lambda home: home.name)
def test_the_boot_class_path_wins_over_the_jar_of_aws_in_a_shaded_jar(tree, classes, tmp_path, jdk):
    source = tmp_path / "CloudHsmProvider.java"
    source.write_text(_AWS_PROVIDER)
    subprocess.run([find_jdk() / "bin/javac", "-d", tmp_path / "aws", source], check=True)
    command = (
        jdk / "bin/java",
        *QUICK_START,
        "-jar",
        shaded(tmp_path / "application.jar", [classes, tmp_path / "aws"]),
    )
    assert "this stands in for AWS's jar" in tree.run(*command, "SHA256").stderr

    # The variable as the command prints it, in a shell.
    (assignment,) = re.findall(r"JAVA_TOOL_OPTIONS=.*", tree.installed.stdout)
    assert tree.ok("sh", "-c", f'{assignment} "$@"', "sh", *command, "SHA256", "clear") == "signed\nnull\n"

    # The variable as the manual has it, which is for a path without spaces.
    (tmp_path / "opt").symlink_to(tree.root)
    export = block("boot-class-path").text.replace("/opt/cloudhsm", str(tmp_path / "opt"))
    assert tree.ok("sh", "-c", f'{export}"$@"', "sh", *command, "SHA256") == "signed\n"


def test_a_running_program_learns_of_a_stopped_container(new_tree, classes):
    with running_cluster() as own:
        new_tree.use(own)
        new_tree.configure("jce", "--default-retry-mode", "off")
        command = ["java", *QUICK_START, "-cp", f"{classes}:{new_tree.jar}", "App", "wait", "SHA256"]
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        with subprocess.Popen(command, env=new_tree.environment(), **streams) as program:
            assert program.stdout.readline() == "waiting\n"
            own.run("--stop")
            output, _ = program.communicate("\n")
    assert f"No HSM in {new_tree.config('jce')} answers. Start the HSM or its container" in output


@pytest.mark.parametrize(
    ("options", "reasons"),
    [("rw", []), ("noexec", ["it is mounted noexec"]), ("ro", ["it is not writable"])],
)
@needs("mount")
def test_a_temporary_folder_that_awss_library_cannot_use_is_a_need(tree, cluster, classes, tmp_path, options, reasons):
    folder = tmp_path / "temporary files"
    folder.mkdir()
    mounted = f'mount -t tmpfs -o {options} tmpfs "$0" && exec "$@"'
    java = ("java", *QUICK_START, f"-Djava.io.tmpdir={folder}", "-cp", f"{classes}:{tree.jar}", "App", "SHA256")
    before = collect(cluster.home)

    assert tree.ok(*mount_namespace(), "sh", "-c", mounted, folder, *java) == "signed\n"

    uses = collect(cluster.home) - before
    assert [use.detail for use in uses if use.name == "temporary-folder"] == reasons


@needs("mount")
def test_the_ordinary_jar_never_reads_opt(tree, classes, tmp_path):
    java = ("java", *QUICK_START, "-cp", f"{classes}:{jar_path()}", "App")
    ran = tree.run(*with_own_opt(tmp_path, tree.root), *java, HSMBRIDGE_AUTOSTART="false")
    assert ran.returncode == 1
    assert "there is no HSM in /nonexistent" in ran.stderr
