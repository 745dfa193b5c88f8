"""Builds that have the jar of client SDK 3. Its stand-in, ``sdk3/client``, dials by writing the file ``dialled``."""

import os
import subprocess
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from junit.runs import HERE, jars_of
from support.docs.messages import quoted
from support.needs import needs
from support.short_lived import QUICK_START, compile_java, for_tool

pytestmark = pytest.mark.programs

SOURCES = HERE / "sdk3"
PROVIDER = "com.cavium.provider.CaviumProvider"
USES = ("new", "reflection", "login", "util", "key", "service")
UNUSED = "-Dhsmbridge.sdk3.unused=true"
REFUSED = quoted("A class of com.cavium was used").text + ", and is refused"
STOPPED = quoted("has CaviumProvider").text + ", the provider of client SDK 3"


@dataclass(frozen=True)
class Steps:
    """What ``Steps.java`` has done, with an outcome for each step."""

    outcomes: list[str]
    errors: str
    has_dialled: bool


def pack(folder: Path, jar: Path, attributes: str = "") -> Path:
    with zipfile.ZipFile(jar, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", f"Manifest-Version: 1.0\n{attributes}\n")
        for file in folder.rglob("*.*"):
            archive.write(file, file.relative_to(folder))
    return jar


def sign(jar: Path) -> Path:
    tools = find_jdk() / "bin"
    options = (*for_tool(*QUICK_START), "-keystore", jar.with_suffix(".p12"), "-storepass", "changeit")
    key = ("-genkeypair", "-keyalg", "EC", "-alias", "signer", "-dname", "CN=Signer")

    subprocess.run([tools / "keytool", *options, *key], check=True, capture_output=True)
    subprocess.run([tools / "jarsigner", *options, jar, "signer"], check=True, capture_output=True)
    return jar


@pytest.fixture(scope="module")
def clients(tmp_path_factory):
    """The stand-in, by its form."""
    root = tmp_path_factory.mktemp("client #3 of")
    folder = compile_java(SOURCES / "client", root / "classes")
    (folder / "META-INF/services").mkdir(parents=True)
    (folder / "META-INF/services/java.security.Provider").write_text(PROVIDER)

    return {
        "folder": folder,
        "jar": pack(folder, root / "cloudhsm.jar"),
        "sealed": pack(folder, root / "sealed.jar", "Sealed: true\n"),
        "signed": sign(pack(folder, root / "signed.jar")),
    }


@pytest.fixture(scope="module")
def program(clients, tmp_path_factory):
    """The jar of the application and of ``Steps``."""
    root = tmp_path_factory.mktemp("program")
    sources = [SOURCES / "program/Application.java", SOURCES / "program/Steps.java"]
    return pack(compile_java(sources, root / "classes", libraries=[clients["jar"]]), root / "program.jar")


@pytest.fixture
def classes(tmp_path):
    """An empty folder, in the place of a build's test classes."""
    (tmp_path / "classes").mkdir()
    return tmp_path / "classes"


@pytest.fixture
def take(program, clients, classes, tmp_path):
    """A function that takes steps in a new JVM. The class path is the program's jar and ``path``."""

    def take_steps(*steps, path=None, options=()):
        entries = [program, *(path or [classes, jar_path(), clients["jar"]])]
        java = [find_jdk() / "bin/java", *QUICK_START, *options, "-cp", ":".join(map(str, entries))]
        environment = {"PATH": f"{Path(sys.executable).parent}:{os.defpath}", "HOME": str(tmp_path), "LANG": "C.UTF-8"}

        ran = subprocess.run(
            [*java, "Steps", *steps], cwd=tmp_path, env=environment, capture_output=True, text=True, check=True
        )
        return Steps(ran.stdout.splitlines(), ran.stderr, (tmp_path / "dialled").exists())

    return take_steps


@pytest.mark.parametrize("use", USES)
def test_a_jar_that_is_declared_unused_is_left_alone(take, use):
    steps = take("check", use, options=[UNUSED])

    assert steps.outcomes == ["ok", "ok"]
    assert steps.has_dialled


@pytest.mark.parametrize("use", USES)
def test_a_use_is_refused_before_it_dials(take, use):
    steps = take("check", use)

    assert steps.outcomes[0] == "ok"
    assert REFUSED in steps.outcomes[1]
    assert not steps.has_dialled


@pytest.mark.parametrize("form", ["jar", "folder", "signed", "sealed"])
@pytest.mark.parametrize("order", [1, -1], ids=["last", "first"])
def test_a_legacy_branch_may_stay_and_each_use_is_refused(take, clients, classes, form, order):
    steps = take("check", "modern", "check", *USES, "modern", path=[classes, jar_path(), clients[form]][::order])

    assert steps.outcomes[:3] == ["ok", "ok", "ok"]
    assert [REFUSED in outcome for outcome in steps.outcomes[3:-1]] == [True] * len(USES)
    assert steps.outcomes[-1] == "ok"
    assert not steps.has_dialled


def test_a_use_is_refused_again(take):
    steps = take("check", "new", "login", "new", "login")

    assert "Could not initialize class com.cavium.provider.CaviumProvider" in steps.outcomes[3]
    assert quoted("Could not initialize class com.cavium").text + ".cfm2.LoginManager" in steps.outcomes[4]
    assert not steps.has_dialled


def test_an_unused_jar_leaves_no_warning_and_no_file(take, classes):
    steps = take("check", "modern")

    assert steps.outcomes == ["ok", "ok"]
    assert steps.errors == ""
    assert list(classes.iterdir()) == []


def test_the_files_and_links_of_the_build_stay(take, classes, tmp_path):
    (tmp_path / "elsewhere/example").mkdir(parents=True)
    (classes / "com").symlink_to(tmp_path / "elsewhere")

    assert take("check").outcomes == ["ok"]
    assert [path.name for path in (classes / "com").iterdir()] == ["example"]


def test_forks_share_the_folder(take, classes):
    with ThreadPoolExecutor(4) as forks:
        outcomes = list(forks.map(lambda _: take("check").outcomes, range(4)))

    assert outcomes == [["ok"]] * 4
    assert list(classes.iterdir()) == []


def test_a_temporary_hsm_starts_and_guards_the_jar(take):
    steps = take("fixture", "new")

    assert steps.outcomes[0] == "ok"
    assert REFUSED in steps.outcomes[1]


def test_a_line_in_java_security_is_refused_aloud_although_the_jdk_swallows_that(take, tmp_path):
    (tmp_path / "java.security").write_text(f"security.provider.1={PROVIDER}")

    steps = take("check", "providers", options=["-Djava.security.properties=java.security"])

    assert steps.outcomes == ["ok", "ok"]
    assert f"hsmbridge: {REFUSED}" in steps.errors
    assert not steps.has_dialled


def test_a_second_jar_with_other_classes_is_guarded_too(take, clients, classes, tmp_path):
    file = PROVIDER.replace(".", "/") + ".class"
    with zipfile.ZipFile(tmp_path / "older.jar", "w") as older:
        older.write(clients["folder"] / file, file)

    steps = take("check", "login", path=[classes, jar_path(), tmp_path / "older.jar", clients["jar"]])

    assert REFUSED in steps.outcomes[1]


def test_a_build_without_the_jar_sees_no_class_of_it(take, classes):
    steps = take("check", "load", path=[classes, jar_path()])

    assert steps.outcomes == ["ok", f"java.lang.ClassNotFoundException: {PROVIDER} "]


def test_the_jar_is_guarded_in_the_parent_of_the_threads_class_loader(take, tmp_path):
    steps = take("child", "check", "login", options=[f"-Dchild={tmp_path}"])

    assert steps.outcomes[1] == "ok"
    assert REFUSED in steps.outcomes[2]


def test_the_jar_is_guarded_in_a_launchers_own_class_loader(take, clients, classes, tmp_path):
    (tmp_path / "launcher").mkdir()
    child = f"-Dchild={clients['signed']}:{classes}"

    steps = take("child", "check", "reflection", path=[tmp_path / "launcher", jar_path()], options=[child])

    assert steps.outcomes[1] == "ok"
    assert REFUSED in steps.outcomes[2]


def test_the_jar_is_guarded_if_hsmbridge_is_a_module(take, clients, classes):
    modules = [f"--module-path={jar_path()}", "--add-modules=ALL-MODULE-PATH"]

    steps = take("check", "modern", "new", path=[classes, clients["jar"]], options=modules)

    assert steps.outcomes[:2] == ["ok", "ok"]
    assert REFUSED in steps.outcomes[2]


def assert_stopped(outcome, reason):
    assert STOPPED in outcome
    assert reason in outcome
    assert "<maven.test.dependency.excludes>" in outcome


def test_a_jar_on_the_module_path_stops_the_tests_unless_it_is_declared_unused(take, clients, classes):
    modules = [f"--module-path={jar_path()}:{clients['jar']}", "--add-modules=ALL-MODULE-PATH"]

    stopped = take("check", path=[classes], options=modules)
    allowed = take("check", "modern", path=[classes], options=[*modules, UNUSED])

    assert_stopped(stopped.outcomes[0], "it is on the module path")
    assert allowed.outcomes == ["ok", "ok"]
    assert list(classes.iterdir()) == []


@pytest.mark.parametrize("form", ["jar", "signed", "sealed"])
def test_a_class_that_is_loaded_already_stops_the_tests_each_time(take, clients, classes, form):
    steps = take("load", "check", "check", path=[classes, jar_path(), clients[form]])

    assert_stopped(steps.outcomes[1], "loaded already")
    assert_stopped(steps.outcomes[2], "loaded already")


def test_a_class_path_without_a_folder_stops_the_tests(take, clients):
    steps = take("check", path=[jar_path(), clients["jar"]])

    assert_stopped(steps.outcomes[0], "no folder that is writable")


def test_a_folder_that_takes_no_file_stops_the_tests(take, classes):
    (classes / "com").write_text("of the build")

    steps = take("check")

    assert_stopped(steps.outcomes[0], "cannot be written")
    assert (classes / "com").read_text() == "of the build"


def test_a_class_loader_with_its_own_copy_stops_the_tests(take, clients):
    steps = take("child-first", "check", options=[f"-Dchild={clients['jar']}"])

    assert_stopped(steps.outcomes[1], "has its own copy")


def test_quarkus_stops_the_tests(take, classes):
    (classes / "io/quarkus/test/junit").mkdir(parents=True)
    (classes / "io/quarkus/test/junit/QuarkusTest.class").touch()

    assert_stopped(take("check").outcomes[0], "Quarkus")


@needs("mvn")
@pytest.mark.parametrize("junit", ["newest"], indirect=True)
class TestWithJUnit:
    @pytest.fixture
    def build(self, junit, clients, program, tmp_path):
        libraries = [clients["signed"], program]
        against = [*libraries, junit.classes, *jars_of("compiled")]
        tests = compile_java([SOURCES / "program/WithSdk3.java"], tmp_path / "tests", libraries=against)
        return replace(junit, jars=[*junit.jars, *libraries, tests], project=tmp_path)

    @pytest.mark.parametrize(("name", "file"), [("Plain", ""), ("Annotated", None)], ids=["file", "annotation"])
    def test_only_the_test_that_uses_the_jar_fails(self, build, name, file):
        run = build.run("WithSdk3$OnlyModern", f"WithSdk3${name}", file=file)

        assert run.marks("WithSdk3$OnlyModern.") == {"modern": "."}
        assert run.marks(f"WithSdk3${name}.") == {"modern": ".", "legacy": "F"}
        assert REFUSED in run.traces[f"WithSdk3${name}.legacy"][0]
        assert not (build.project / "dialled").exists()

    def test_without_the_file_a_use_before_the_first_annotation_runs_and_stops_that(self, build):
        run = build.run("WithSdk3$Plain", "WithSdk3$Annotated")

        assert run.marks("WithSdk3$Plain.") == {"modern": ".", "legacy": "."}
        assert "an earlier test has used it" in str(run.failures())
