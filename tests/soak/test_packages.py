"""The published packages, installed on an empty machine."""

import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from bridge import __version__
from bridge.jvm import find_jdk
from bridge.runtime import MARKER
from runtime_builder import import_all
from runtime_builder.contents import POSIX, regular_files
from runtime_builder.platforms import BY_CLASSIFIER
from soak.containers import FOR_THE_IMAGE, WITH_PYTHON, podman
from support.examples.projects import output_of
from support.needs import needs
from support.paths import ROOT

pytestmark = [pytest.mark.soak, pytest.mark.timeout(3600), needs("unzip")]

INSTALL = """
exec 2>&1
update-ca-certificates || true
apt-get -qq update
apt-get -qq install --no-install-recommends ca-certificates
! command -v cc java
python3 -m venv /new
/new/bin/pip install --quiet /dist/*manylinux*_$(uname -m).whl
export PATH=/new/bin:$PATH HSM_USER=alice HSM_PASSWORD=$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')
HSMBRIDGE_ADMIN_PASSWORD=$HSM_PASSWORD hsmbridge init
python3 -c 'import ctypes, sys; print("loaded", ctypes.CDLL(sys.argv[1]).C_Initialize(None))' "$(hsmbridge pkcs11)"
"""

# With the shell's own commands only. The last one shows that the root has no others.
WITHOUT_PYTHON = """
exec 2>&1
export PATH=/opt/cloudhsm/bin:/opt/cloudhsm/runtime/bin HSMBRIDGE_HOME=/data/hsm
export HSMBRIDGE_ADMIN_PASSWORD=password-of-admin HSM_USER=alice HSM_PASSWORD=password-of-alice
hsmbridge init
hsmbridge key generate-symmetric aes --label data --key-length-bytes 32
hsmbridge keys
hsmbridge certs create
hsmbridge certs client app
hsmbridge serve --listen 127.0.0.1:2223
(
  unset HSMBRIDGE_HOME HSMBRIDGE_ADMIN_PASSWORD HSM_USER HSM_PASSWORD
  configure-cli -a 127.0.0.1 --hsm-ca-cert /data/hsm/certs/ca.crt
  app=/data/hsm/certs/clients/app
  configure-cli --client-cert-hsm-tls-file $app/client.crt --client-key-hsm-tls-file $app/client.key
  echo over TLS:
  CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:password-of-alice cloudhsm-cli key list
)
hsmbridge serve --stop
echo /bin/* /usr/bin/*
"""

SIGN_A_JAR = """
"$0" -m venv new
new/bin/pip install --quiet "$1"
export PATH=$PWD/new/bin:$JAVA_HOME/bin:$PATH HSMBRIDGE_HOME=$PWD/home STORE=password-of-store
export HSMBRIDGE_ADMIN_PASSWORD=password-of-admin HSM_USER=alice HSM_PASSWORD=password-of-alice
store="-keystore publisher.p12 -storetype CloudHSM -storepass:env STORE"
hsmbridge init
hsmbridge keytool -genkeypair -alias publisher -keyalg RSA -keysize 2048 -dname CN=publisher $store -keypass:env STORE
jar --create --file library.jar new/pyvenv.cfg
hsmbridge jarsigner $store library.jar publisher
jarsigner -verify library.jar
"""

PROJECT_URL = "https://example.com/hsmbridge"


def run(folder: Path, *command: str | Path, **variables: str) -> str:
    environment = {**os.environ, "PROJECT_URL": PROJECT_URL, "JAVA_HOME": str(find_jdk()), **variables}
    return output_of(subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False))


@pytest.fixture(scope="module")
def dist() -> Path:
    """The folder with all packages."""
    run(ROOT, "make", "packages")
    return ROOT / "dist"


@pytest.fixture(scope="module")
def wheel(dist: Path) -> Path:
    (file,) = dist.glob(f"*manylinux*_{platform.machine()}.whl")
    return file


def test_a_second_build_in_another_folder_has_the_same_hashes(dist, tmp_path):
    """The copy has new times, and its build another time zone and an empty cache of the C compiler."""
    copy = "git ls-files -z --cached --others --exclude-standard | xargs -0 cp --parents --no-dereference -t $0"
    source = tmp_path / "source"
    source.mkdir()
    run(ROOT, "sh", "-ec", copy, source)

    run(source, "make", "packages", TZ="JST-9", ZIG_GLOBAL_CACHE_DIR=str(tmp_path / "zig"))

    hashes = (dist / "SHA256SUMS").read_text()
    assert "-linux-x86_64.jar\n" in hashes
    assert set((source / "dist/SHA256SUMS").read_text().splitlines()) == set(hashes.splitlines())


@needs("gpg")
def test_a_dry_run_passes_the_checks_and_gives_a_bundle(dist):
    assert "Its signatures and checksums verify." in run(ROOT, "make", "check-packages")


def test_the_wheels_description_links_to_the_tag(wheel):
    with zipfile.ZipFile(wheel) as content:
        metadata = content.read(f"hsmbridge-{__version__}.dist-info/METADATA").decode()

    assert f"]({PROJECT_URL}/blob/v{__version__}/docs/testing/junit.md)" in metadata
    assert f"Project-URL: Source, {PROJECT_URL}\n" in metadata


def test_installed_from_the_wheel_it_signs_a_jar(wheel, tmp_path):
    assert "jar verified." in run(tmp_path, "sh", "-euc", SIGN_A_JAR, sys.executable, wheel)


def test_there_is_a_wheel_for_each_platform(dist):
    wheels = {re.sub(".*-none-(.*).whl", r"\1", file.name) for file in dist.glob(f"hsmbridge-{__version__}-*.whl")}
    linux = {f"{kind}_{machine}" for kind in ("manylinux_2_17", "musllinux_1_2") for machine in ("x86_64", "aarch64")}
    assert wheels == linux | {"macosx_11_0_x86_64", "macosx_11_0_arm64", "win_amd64"}


@needs(*FOR_THE_IMAGE)
def test_the_wheel_needs_neither_a_compiler_nor_a_jdk(dist, image):
    volume = f"--volume={dist}:/dist:ro"
    output = podman("run", "--rm", "--pull=never", "--network=host", volume, WITH_PYTHON, "sh", "-euc", INSTALL)
    assert output.endswith("loaded 0\n"), output


@pytest.mark.parametrize("name", ["hsmbridge", "hsmbridge-junit", "hsmbridge-runtime", "hsmbridge-testcontainers"])
def test_the_maven_artifacts_are_complete(dist, name):
    stem = f"{dist}/maven/io/hsmbridge/{name}/{__version__}/{name}-{__version__}"
    endings = (".pom", ".jar", "-sources.jar", "-javadoc.jar")
    assert [ending for ending in endings if not Path(f"{stem}{ending}.sha1").exists()] == []
    assert "<url>https://example.com/hsmbridge</url>" in Path(f"{stem}.pom").read_text()


@pytest.mark.parametrize("classifier", BY_CLASSIFIER)
def test_each_platform_has_a_runtime_that_maven_and_gradle_find(dist, classifier):
    stem = f"{dist}/maven/io/hsmbridge/hsmbridge-runtime/{__version__}/hsmbridge-runtime-{__version__}"
    assert Path(f"{stem}-{classifier}.jar.sha1").exists()
    assert f"<classifier>{classifier}</classifier>" in Path(f"{stem}.pom").read_text()
    assert f'-{classifier}.jar"' in Path(f"{stem}.module").read_text()


@pytest.fixture(scope="module")
def archive(dist: Path) -> Path:
    return dist / f"client/hsmbridge-client-{__version__}-linux-{platform.machine()}.tar.gz"


@pytest.fixture(scope="module")
def runtime(archive: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The archive's runtime in another place than /opt, with new times."""
    folder = tmp_path_factory.mktemp("unpacked")
    subprocess.run(["tar", "-C", folder, "--touch", "-xf", archive], check=True)
    return folder / "opt/cloudhsm/runtime"


def test_the_archive_is_for_root_to_change_and_for_all_to_read(archive):
    with tarfile.open(archive) as packed:
        members = [member for member in packed if not member.issym()]
    unpacked = sum(member.size for member in members)
    print(f"{archive.stat().st_size / 1e6:.0f} MB packed, {unpacked / 1e6:.0f} MB unpacked")

    assert [member.name for member in members if not f"{member.name}/".startswith("opt/cloudhsm/")] == []
    assert {(member.uid, member.gid) for member in members} == {(0, 0)}
    assert [member.name for member in members if member.mode & 0o022] == ["opt/cloudhsm/run"]
    assert [member.name for member in members if not member.mode & 0o004] == []


def copy_glibc_and_sh(root: Path) -> None:
    """Copy this machine's shell, its dynamic linker and the libraries of glibc."""
    loaded = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", "/bin/sh"], text=True))
    (libc,) = (Path(file) for file in loaded if file.endswith("/libc.so.6"))
    others = [
        libc.with_name(name) for name in ("libdl.so.2", "libm.so.6", "libpthread.so.0", "librt.so.1", "libutil.so.1")
    ]
    for file in map(Path, ("/bin/sh", *loaded, *others)):
        target = root / file.relative_to("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, target)


@needs("root", "mount", "podman", "runc")
def test_the_archive_needs_only_glibc_and_sh(archive, tmp_path):
    root = tmp_path / "root"
    copy_glibc_and_sh(root)
    subprocess.run(["tar", "-C", root, "-xf", archive], check=True)
    # As in an image that configures the client as the application's user.
    (root / "data").mkdir()
    subprocess.run(["chown", "-R", "1001", root / "data", root / "opt/cloudhsm/etc"], check=True)

    printed = podman(
        *("run", "--rm", "--network=none", "--user=1001:1001", "--passwd=false", "--cap-drop=all"),
        *("--rootfs", root, "/bin/sh", "-euc", WITHOUT_PYTHON),
    )

    assert re.search(r"(?m)^0x\w+ +data ", printed), printed
    assert '"label": "data"' in printed.partition("over TLS:")[2]
    assert printed.endswith("\n/bin/sh /usr/bin/*\n")


def test_the_runtime_lacks_only_what_the_developers_and_a_jvm_need(runtime):
    before = regular_files(runtime)
    times = [file.stat().st_mtime_ns for file in before]

    subprocess.run([runtime / "bin/python3", "-I", import_all.__file__], check=True)

    # Python has found all bytecode, and has taken none for stale.
    assert regular_files(runtime) == before
    assert [file.stat().st_mtime_ns for file in before] == times


def test_all_that_the_runtime_carries_has_its_licence(runtime):
    wheels = [
        re.search(r"(?m)^Name: (.*)", file.read_text())[1] for file in runtime.glob(f"{POSIX.site_packages}/*/METADATA")
    ]
    package_of = {"libcrypto": "openssl", "libssl": "openssl", "libgcc_s": "libgcc"}
    package_of |= {"libsqlite3": "libsqlite", "libz": "libzlib"}
    libraries = [file.name.partition(".")[0] for file in runtime.glob("lib/*.so*")]
    carried = {"python", *wheels, *(package_of.get(name, name) for name in libraries)}

    assert {"cryptography", "hsmbridge", "openssl"} <= carried
    assert json.loads((runtime / MARKER).read_text())["packages"].keys() == carried
    assert [
        name for name in carried if not any(file.stat().st_size for file in runtime.glob(f"licenses/{name}/*"))
    ] == []
