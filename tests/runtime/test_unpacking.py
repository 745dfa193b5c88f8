"""What needs whole JVMs, with a runtime whose command only prints its path. JUnit has the other cases."""

import fcntl
import json
import os
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

import runtime_builder
from bridge import __version__
from bridge.jvm import jar_path
from bridge.runtime import MARKER
from runtime_builder.archive import FOLDER, write_jar
from runtime_builder.platforms import BY_CLASSIFIER, this_platform
from support.docs.messages import quoted
from support.jvm.runtime import JAVA, class_path
from support.mounting import USER_NAMESPACE, mount_namespace
from support.needs import needs

pytestmark = pytest.mark.programs

HERE = this_platform().classifier
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")
UNKNOWN_USER = 54321
NOBODY = 65534


def write_command(file: Path) -> Path:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text('#!/bin/sh\necho "$0"\n')
    file.chmod(0o755)
    return file


@dataclass(frozen=True)
class Machine:
    """A folder with a user's home, a folder for temporary files, the provider's jar and the program."""

    folder: Path

    @property
    def runtimes(self) -> Path:
        return self.folder / "home/.cache/hsmbridge/runtimes"

    def jar(self, version: str = __version__, classifier: str = HERE) -> Path:
        """Write the jar of a runtime with one large file."""
        runtime = self.folder / f"{version}-{classifier}"
        write_command(runtime / "bin/hsmbridge")
        (runtime / MARKER).write_text(json.dumps({"version": version}))
        (runtime / "large").write_bytes(bytes(1 << 21))
        jar = self.folder / f"jars/hsmbridge-runtime-{version}-{classifier}.jar"
        write_jar(runtime, classifier, jar)
        return jar

    def command(self, *jars: Path, options: tuple[str, ...] = ()) -> list[str]:
        entries = class_path(self.folder / "classes", self.folder / "hsmbridge.jar", *jars)
        return [
            str(JAVA),
            *QUICK_START,
            f"-Djava.io.tmpdir={self.folder}/temporary",
            *options,
            "-cp",
            entries,
            "Launch",
        ]

    def start(self, command: list[str], user: int | None = None, **variables: str) -> subprocess.Popen[str]:
        usual = {"HOME": f"{self.folder}/home", "LANG": "C.UTF-8", "PATH": f"{self.folder}/path:{os.defpath}"}
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.Popen(command, env=usual | variables, cwd=self.folder, user=user, text=True, **streams)

    def run(self, command: list[str], user: int | None = None, **variables: str) -> str:
        """Return all that the program printed; that ends with the command's path if it ran."""
        return self.start(command, user, **variables).communicate()[0].strip()

    def is_cached(self, printed: str) -> bool:
        return Path(printed) in self.runtimes.glob(f"{__version__}-{HERE}-*/bin/hsmbridge")


@pytest.fixture
def machine(classes: Path) -> Iterator[Machine]:
    """Not below tmp_path, which another user cannot enter."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        shutil.copytree(classes, folder / "classes")
        shutil.copyfile(jar_path(), folder / "hsmbridge.jar")
        (folder / "home").mkdir()
        (folder / "temporary").mkdir()
        yield Machine(folder)


def test_the_runtime_comes_before_the_path(machine):
    write_command(machine.folder / "path/hsmbridge")
    assert machine.is_cached(machine.run(machine.command(machine.jar())))


def test_the_users_command_comes_first_and_nothing_is_unpacked(machine):
    chosen = str(write_command(machine.folder / "chosen"))
    assert machine.run(machine.command(machine.jar()), HSMBRIDGE_COMMAND=chosen) == chosen
    assert not machine.runtimes.exists()


def test_a_runtime_for_another_platform_is_refused_unless_a_command_is_installed(machine):
    command = machine.command(machine.jar(classifier="macos-aarch64"))
    assert machine.run(command).startswith(f"the class path has no runtime for {HERE}")

    installed = write_command(machine.folder / "path/hsmbridge")
    printed = machine.run(command)
    assert f"WARNING: Using {installed}, because the class path has no runtime for {HERE}" in printed
    assert printed.endswith(f"\n{installed}")


def test_a_runtime_of_another_version_is_refused_also_if_a_command_is_installed(machine):
    write_command(machine.folder / "path/hsmbridge")

    printed = machine.run(machine.command(machine.jar("0.1")))

    assert printed.startswith("the runtime on the class path has the version 0.1")


def test_the_runtime_of_another_platform_is_refused(machine):
    other = next(classifier for classifier in BY_CLASSIFIER if classifier != HERE)

    quoted("the class path has no runtime for").assert_in(machine.run(machine.command(machine.jar(classifier=other))))


def test_a_cache_that_cannot_be_created_is_named(machine):
    printed = machine.run(machine.command(machine.jar()), HSMBRIDGE_CACHE=f"{machine.folder}/hsmbridge.jar/cache")

    quoted("runtime cannot be unpacked into").assert_in(printed)


def test_a_python_of_windows_gets_the_arguments_that_run_the_command(machine):
    python = write_command(machine.folder / "python.exe")
    python.write_text('#!/bin/sh\necho "$@"\n')
    assert machine.run(machine.command(), HSMBRIDGE_COMMAND=str(python)) == "-I -X utf8 -m bridge.cli"


def test_a_cut_jar_is_named_even_if_a_command_is_installed(machine):
    write_command(machine.folder / "path/hsmbridge")
    jar = machine.jar()
    os.truncate(jar, jar.stat().st_size // 2)
    assert machine.run(machine.command(jar)).startswith(f"the runtime in {jar} is damaged: ")


def test_an_altered_jar_is_named(machine):
    jar = machine.jar()
    with zipfile.ZipFile(jar) as original:
        entries = {name: original.read(name) for name in original.namelist()}
    with zipfile.ZipFile(jar, "w") as altered:
        for name, content in entries.items():
            altered.writestr(name, content.replace(b"largePK", b"LargePK"))

    assert machine.run(machine.command(jar)).startswith(f"the runtime in {jar} is damaged: its SHA-256 is not ")


@pytest.mark.parametrize(("variable", "below"), [("HSMBRIDGE_CACHE", ""), ("XDG_CACHE_HOME", "/hsmbridge")])
def test_a_variable_chooses_the_cache(machine, variable, below):
    printed = machine.run(machine.command(machine.jar()), **{variable: f"{machine.folder}/a b"})
    assert printed.startswith(f"{machine.folder}/a b{below}/runtimes/")


def test_a_context_class_loader_is_asked(machine):
    assert machine.is_cached(machine.run([*machine.command(), "context", str(machine.jar())]))


def test_a_jar_that_only_a_manifest_names_is_found(machine):
    with zipfile.ZipFile(machine.folder / "booter.jar", "w") as booter:
        booter.writestr("META-INF/MANIFEST.MF", f"Class-Path: jars/{machine.jar().name}\n")
    assert machine.is_cached(machine.run(machine.command(machine.folder / "booter.jar")))


@pytest.mark.parametrize("options", [(), ("--add-modules=ALL-MODULE-PATH",)], ids=["not resolved", "resolved"])
def test_all_platforms_can_be_on_the_module_path(machine, options):
    for classifier in BY_CLASSIFIER:
        machine.jar(classifier=classifier)
    assert machine.is_cached(machine.run(machine.command(options=("--module-path=jars", *options))))


def test_jvms_threads_and_class_loaders_unpack_at_once(machine):
    command = [*machine.command(), "loaders", "hsmbridge.jar", str(machine.jar())]
    jvms = [machine.start(command) for _ in range(3)]
    printed = [line for jvm in jvms for line in jvm.communicate()[0].splitlines()]
    assert printed == [printed[0]] * 12
    assert machine.is_cached(printed[0])


def test_the_hash_may_make_the_jdk_load_the_provider_which_asks_for_the_runtime_too(machine):
    providers = machine.folder / "java.security"
    providers.write_text(
        "security.provider.1=com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider\nsecurity.provider.2=SUN\n"
    )
    # The JDK drops a provider's exception, unless it debugs.
    options = (f"-Djava.security.properties={providers}", "-Djava.security.debug=jca")
    printed = machine.run(machine.command(machine.jar(), options=options))
    assert "OverlappingFileLockException" not in printed
    assert machine.is_cached(printed.splitlines()[-1])


def test_a_jvm_that_is_killed_while_it_unpacks_leaves_no_runtime_and_the_next_one_cleans_up(machine):
    jar = machine.jar()
    with zipfile.ZipFile(jar) as archive:
        archive.extractall(machine.folder / "slow")
    (pipe,) = (machine.folder / "slow" / FOLDER).glob("*.zip")
    pipe.unlink()
    os.mkfifo(pipe)

    # The pipe opens when the JVM has begun to unpack.
    with machine.start(machine.command(machine.folder / "slow")) as jvm, pipe.open("wb"):
        jvm.kill()
    assert [path.name for path in machine.runtimes.iterdir() if path.is_dir()] == ["partial"]

    assert machine.is_cached(machine.run(machine.command(jar)))
    assert not (machine.runtimes / "partial").exists()


def test_an_old_runtime_stays_while_a_daemon_runs_on_it(machine):
    old = machine.runtimes / f"0.1-{HERE}-{'0' * 16}"
    old.mkdir(parents=True)
    for folder in (machine.runtimes, machine.runtimes.parent):
        folder.chmod(0o700)
    Path(f"{old}.used").touch()
    os.utime(f"{old}.used", (0, 0))
    command = machine.command(machine.jar())

    customize = Path(runtime_builder.__file__).with_name("sitecustomize.py.in").read_text()
    fork = "if os.fork() == 0: print(flush=True); sys.stdin.read()"
    program = f"import sys; sys.prefix = {str(old)!r}\n{customize}\n{fork}"
    with subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as starter:
        starter.stdout.readline()
        starter.wait()
        new = Path(machine.run(command))
        assert old.exists()

        starter.stdin.close()
        starter.stdout.read()
    with open(f"{old}.used", "w") as record:
        fcntl.lockf(record, fcntl.LOCK_EX)  # waits until the daemon has ended
    os.utime(f"{old}.used", (0, 0))

    new.unlink()
    machine.run(command)
    assert not old.exists()


@needs("mount")
@pytest.mark.parametrize(
    ("option", "reason"),
    [("noexec", "mounted noexec"), ("ro", "Read-only file system"), ("size=1m", "No space left on device")],
)
def test_a_file_system_that_cannot_hold_a_runtime(machine, option, reason):
    mount = [
        *mount_namespace(),
        "sh",
        "-c",
        f'mount -t tmpfs -o mode=700,{option} tmpfs home && "$@"; ls -R home',
        "sh",
    ]
    command = [*mount, *machine.command(machine.jar())]

    printed = machine.run(command, HSMBRIDGE_CACHE=f"{machine.folder}/home/cache")
    assert f"{reason}. Set HSMBRIDGE_CACHE" in printed
    assert "partial" not in printed
    assert "bin" not in printed.splitlines()

    assert machine.run(command).startswith(f"{machine.folder}/temporary/hsmbridge-cache-")


@needs("root")
@pytest.mark.parametrize("home", ["", "/"])
def test_a_user_without_a_name_and_home_gets_a_temporary_folder(machine, home):
    command = machine.command(machine.jar())
    for path in (machine.folder, *machine.folder.rglob("*")):
        path.chmod(0o755)
    assert "access denied. Set HSMBRIDGE_CACHE" in machine.run(command, UNKNOWN_USER, HOME=home)

    (machine.folder / "temporary").chmod(0o1777)
    printed = machine.run(command, UNKNOWN_USER, HOME=home)
    assert printed.startswith(f"{machine.folder}/temporary/hsmbridge-cache-{UNKNOWN_USER}/runtimes/")


@needs("root")
def test_the_cache_of_another_user_is_refused(machine):
    cache = machine.folder / "cache"
    cache.mkdir(0o700)
    os.chown(cache, UNKNOWN_USER, -1)
    printed = machine.run(machine.command(machine.jar()), HSMBRIDGE_CACHE=str(cache))
    assert f"{cache} belongs to the user {UNKNOWN_USER}. Set HSMBRIDGE_CACHE" in printed


@needs("root", "user namespace")
def test_a_sandbox_may_hide_the_owner_of_a_folder_above_the_cache(machine):
    command = machine.command(machine.jar())
    machine.folder.chmod(0o755)
    os.chown(machine.folder, NOBODY, -1)
    assert f"{machine.folder} belongs to the user nobody" in machine.run(command)
    assert machine.is_cached(machine.run([*USER_NAMESPACE, *command]))


@needs("root", "user namespace")
@pytest.mark.parametrize("kind", ["folder", "link"])
def test_in_a_sandbox_the_cache_itself_must_be_the_users(machine, kind):
    cache = machine.folder / "temporary/hsmbridge-cache-root"
    if kind == "link":
        cache.symlink_to(machine.folder / "home")
    else:
        cache.mkdir(0o755)
    os.lchown(cache, UNKNOWN_USER, -1)

    printed = machine.run([*USER_NAMESPACE, *machine.command(machine.jar())], XDG_CACHE_HOME="/dev/null")
    assert f"{cache} belongs to the user nobody. Set HSMBRIDGE_CACHE" in printed


def test_a_path_that_java_cannot_read_in_the_locale_c(machine):
    command = machine.command(machine.jar())
    folder = f"{machine.folder}/J\xfcrgen"
    assert machine.run(command, LANG="C", XDG_CACHE_HOME=folder).startswith(
        f"{machine.folder}/temporary/hsmbridge-cache-"
    )
    assert machine.run(command, LANG="C", HSMBRIDGE_CACHE=folder).startswith("Start the program with LC_ALL=C.UTF-8.")
