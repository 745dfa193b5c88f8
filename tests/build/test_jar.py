"""The jar that the build hook makes."""

import os
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import build_jar
import pytest

from bridge import __version__

pytestmark = pytest.mark.programs

SOURCE = "java/src/main/java/example/Hello.java"
RESOURCE = "java/src/main/resources/META-INF/services/example.Service"


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A small source tree with the same layout as the real one, and its jar."""
    root = tmp_path_factory.mktemp("built")
    for name, text in {
        "bridge/__init__.py": '__version__ = "9.8.7"\n',
        SOURCE: "package example;\n\npublic final class Hello {\n  private Hello() {}\n}\n",
        RESOURCE: "example.Hello\n",
    }.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    (root / "bridge/jvm").mkdir()
    shutil.copy(build_jar.ROOT / "bridge/jvm/jdk.py", root / "bridge/jvm/jdk.py")
    shutil.copytree(build_jar.ROOT / "bridge/locate", root / "bridge/locate")
    build_jar.build(root)
    return root


@pytest.fixture
def tree(built: Path, tmp_path: Path) -> Path:
    return shutil.copytree(built, tmp_path / "tree")


def test_the_jar_has_manifest_classes_and_resources(tree):
    with zipfile.ZipFile(build_jar.build(tree)) as jar:
        assert jar.namelist() == [
            "META-INF/MANIFEST.MF",
            "META-INF/services/example.Service",
            "example/Hello.class",
            "io/hsmbridge/locate/rules.properties",
        ]
        assert jar.read("META-INF/MANIFEST.MF").decode() == (
            "Manifest-Version: 1.0\r\n"
            "Implementation-Title: hsmbridge\r\n"
            "Implementation-Version: 9.8.7\r\n"
            "Automatic-Module-Name: com.amazonaws.cloudhsm.jce\r\n\r\n"
        )
        class_file_version = int.from_bytes(jar.read("example/Hello.class")[6:8], "big")
    assert class_file_version == 61  # Java 17


@pytest.mark.parametrize("changed", [SOURCE, RESOURCE, "bridge/__init__.py", build_jar.RULES])
def test_the_jar_is_rebuilt_only_after_a_change(tree, changed, monkeypatch):
    monkeypatch.setattr(build_jar, "compile_sources", lambda *_, **__: None)
    before = build_jar.build(tree).stat()
    assert build_jar.build(tree).stat().st_ino == before.st_ino
    with (tree / changed).open("a", encoding="utf-8") as file:
        file.write("\n")
    assert build_jar.build(tree).stat().st_ino != before.st_ino


def test_a_removed_source_leaves_the_jar(tree):
    (tree / SOURCE).with_name("Other.java").write_text("package example;\n\nfinal class Other {}\n", encoding="utf-8")
    (tree / SOURCE).unlink()
    with zipfile.ZipFile(build_jar.build(tree)) as jar:
        assert [name for name in jar.namelist() if name.endswith(".class")] == ["example/Other.class"]


def test_a_broken_jar_is_rebuilt_byte_for_byte(tree):
    jar = build_jar.build(tree)
    whole = jar.read_bytes()
    jar.write_bytes(whole[:100])
    os.utime(tree / SOURCE, (0, 0))
    assert build_jar.build(tree).read_bytes() == whole


def test_a_source_that_does_not_compile_is_named_and_the_old_jar_stays(tree):
    old = build_jar.build(tree).read_bytes()
    (tree / SOURCE).write_text("package example;\n\nclass Hello { int x = nothing; }\n", encoding="utf-8")
    with pytest.raises(build_jar.BuildError, match=r"Hello\.java:3: error: cannot find symbol"):
        build_jar.build(tree)
    assert (tree / build_jar.PROVIDER.jar).read_bytes() == old
    names = {path.name for path in (tree / "bridge/jvm").iterdir()}
    assert names - {"__pycache__"} == {"hsmbridge.jar", "jdk.py"}


def test_warnings_do_not_fail_the_build(tree):
    (tree / SOURCE).write_text("package example; class Hello { java.util.List<String> x = (java.util.List) null; }")
    with zipfile.ZipFile(build_jar.build(tree)) as jar:
        assert b"java/util/List" in jar.read("example/Hello.class")


def test_a_missing_jdk_is_reported_in_one_line(tree):
    finder = tree / "bridge" / "jvm" / "jdk.py"
    finder.write_text(finder.read_text(encoding="utf-8") + "\n\ndef _homes(): return iter(())\n", encoding="utf-8")
    (tree / build_jar.PROVIDER.jar).unlink()
    with pytest.raises(build_jar.BuildError) as caught:
        build_jar.build(tree)
    assert "\n" not in str(caught.value)
    assert "JAVA_HOME" in str(caught.value)


def test_a_java_home_without_a_compiler_is_skipped(monkeypatch, tmp_path):
    monkeypatch.delenv("JAVA_HOME", raising=False)
    usual = build_jar.find_javac()
    javac = tmp_path / "bin" / "javac"
    javac.parent.mkdir()
    javac.with_name("java").touch(0o755)
    (tmp_path / "release").write_text('JAVA_VERSION="21.0.1"\n')
    monkeypatch.setenv("JAVA_HOME", str(tmp_path))

    assert build_jar.find_javac() == usual

    javac.touch(0o755)
    assert build_jar.find_javac() == javac


def test_an_old_compiler_is_skipped(monkeypatch, tmp_path):
    javac = tmp_path / "bin" / "javac"
    javac.parent.mkdir()
    (tmp_path / "lib/server").mkdir(parents=True)
    for name in ("libjvm.so", "libjvm.dylib"):
        (tmp_path / "lib/server" / name).touch()
    javac.touch(0o755)
    java = javac.with_name("java")
    script = "#!/bin/sh\necho '    java.specification.version = {}' >&2\n"
    java.write_text(script.format(11), encoding="utf-8")
    java.chmod(0o755)
    monkeypatch.setenv("JAVA_HOME", str(tmp_path))
    assert build_jar.find_javac() != javac
    java.write_text(script.format(99), encoding="utf-8")
    assert build_jar.find_javac() == javac


def test_the_real_jar_is_up_to_date_and_a_provider():
    subprocess.run([sys.executable, str(build_jar.ROOT / "java/build_jar.py")], check=True)
    with zipfile.ZipFile(build_jar.ROOT / build_jar.PROVIDER.jar) as jar:
        assert f"Implementation-Version: {__version__}\r\n" in jar.read("META-INF/MANIFEST.MF").decode()
        provider = jar.read("META-INF/services/java.security.Provider").decode().split()
        assert provider == ["com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"]
        assert f"{provider[0].replace('.', '/')}.class" in jar.namelist()
        assert not any(name.startswith("io/hsmbridge/speed/") for name in jar.namelist())
    with zipfile.ZipFile(build_jar.ROOT / build_jar.SPEED.jar) as jar:
        assert "io/hsmbridge/speed/Speed.class" in jar.namelist()


def test_the_real_jar_is_an_open_module_that_exports_only_the_api():
    jar = build_jar.build()
    command = [str(build_jar.find_javac().with_name("jar")), "--describe-module", "--file", str(jar)]
    heading, *lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    of_aws = {package for package in packages() if package.startswith("com.amazonaws.")}
    exported = {line.removeprefix("exports ") for line in lines if line.startswith("exports ")}
    required = {line.split()[1] for line in lines if line.startswith("requires ")}

    assert heading.startswith("com.amazonaws.cloudhsm.jce ")
    assert heading.endswith(" open")
    assert exported == of_aws | {"io.hsmbridge.quorum", "io.hsmbridge.testing"}
    assert required == {"java.base", "java.logging"}
    assert "provides java.security.Provider with com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider" in lines


def test_each_package_describes_itself():
    assert [name for name, folder in packages().items() if not (folder / "package-info.java").exists()] == []


def packages() -> dict[str, Path]:
    """Return the folders of the provider's packages, by their names."""
    sources = build_jar.ROOT / build_jar.PROVIDER.folder / "java"
    folders = {source.parent for source in sources.rglob("*.java")} - {sources}
    return {".".join(folder.relative_to(sources).parts): folder for folder in folders}
