"""A packed tree in a root that has only the oldest supported glibc, a shell and OpenSSL, all from conda-forge."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.pkcs11 import build
from runtime_builder.contents import OLDEST_GLIBC, dotted
from runtime_builder.platforms import this_platform
from support.cli.command import ADMIN
from support.client_trees import LOGIN, PIN, running_cluster
from support.jvm.runtime import BUILD_FOLDER, real_runtime, unpack_runtime
from support.mounting import mount_namespace
from support.needs import SEARCH_PATH, needs
from support.paths import ROOT, TESTS

pytestmark = [pytest.mark.builds, needs("mount")]

_GLIBC = dotted(OLDEST_GLIBC)
_BUILDER = BUILD_FOLDER / "tools/bin/python"
_SHARED_PROGRAMS = TESTS / "pkcs11/programs"
_PROGRAMS = (TESTS / "client/app.c", _SHARED_PROGRAMS / "threads.c", _SHARED_PROGRAMS / "forks.c")

_FETCH = """
import sys
from pathlib import Path
sys.path.append("java/runtime")
from runtime_builder.conda_forge import install_newest
from runtime_builder.platforms import this_platform
install_newest(Path(sys.argv[1]), sys.argv[3:], Path(sys.argv[2]), this_platform())
"""
_ENTER = 'mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" && exec chroot "$0" /bin/sh -euc "$1"'
_VARIABLES = {
    "PATH": f"/opt/cloudhsm/bin:/opt/cloudhsm/runtime/bin:/tools/bin:{SEARCH_PATH}",
    "OPENSSL_ENGINES": "/opt/cloudhsm/lib/engines",
    "AWS_EC2_METADATA_DISABLED": "true",
    **LOGIN,
    **ADMIN,
}


def run_in(root: Path, script: str) -> str:
    command = [*mount_namespace(), "sh", "-c", _ENTER, root, script]
    ran = subprocess.run(command, env=_VARIABLES, input="", capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran.stdout


def make_root(root: Path) -> None:
    platform = this_platform()
    packages = (f"sysroot_{platform.conda} {_GLIBC}.*", "bash", "openssl 3.*")
    subprocess.run(
        [_BUILDER, "-c", _FETCH, root / "tools", BUILD_FOLDER / "downloads", *packages], cwd=ROOT, check=True
    )

    for name in ("bin", "dev", "proc", "tmp"):
        (root / name).mkdir()
    (root / "bin/sh").symlink_to("/tools/bin/bash")
    for name in ("lib", "lib64"):
        (root / name).symlink_to(f"tools/{platform.machine}-conda-linux-gnu/sysroot/lib64")


def compile_programs(folder: Path) -> None:
    cc = [_BUILDER, "-m", "ziglang", "cc", "-target", this_platform().zig, "-O2", build.STANDARD, "-pthread"]
    for source in _PROGRAMS:
        options = (f"-I{build.HEADERS}", f"-I{_SHARED_PROGRAMS}", "-o", folder / source.stem, "-ldl")
        subprocess.run([*cc, source, *options], check=True)


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The root, whose tree has been configured there for a cluster outside."""
    root = tmp_path_factory.mktemp("root")
    unpack_runtime(real_runtime(), root / "runtime")
    make_root(root)
    compile_programs(root / "tools/bin")
    run_in(root, "/runtime/bin/hsmbridge install-client")

    with running_cluster() as cluster:
        (root / "opt/cloudhsm/etc/customerCA.crt").write_bytes(cluster.ca.read_bytes())
        run_in(root, f"for component in cli pkcs11 dyn; do configure-$component -a {cluster.address}; done")
        yield root


def test_the_root_has_the_oldest_glibc(root):
    code = "import os; print(os.confstr('CS_GNU_LIBC_VERSION'))"
    assert run_in(root, f'python3 -c "{code}"') == f"glibc {_GLIBC}\n"


def test_every_library_of_the_tree_loads(root):
    libraries = [f"/{file.relative_to(root)}" for file in root.glob("opt/cloudhsm/**/*.so*")]
    assert len(libraries) > 50
    run_in(root, f"python3 -c 'import ctypes, sys; list(map(ctypes.CDLL, sys.argv[1:]))' {' '.join(libraries)}")


def test_cloudhsm_cli_makes_a_key(root):
    printed = run_in(root, "cloudhsm-cli key generate-symmetric aes --label data --key-length-bytes 32")
    assert json.loads(printed)["data"]["key"]["attributes"]["label"] == "data"


def test_a_c_program_signs(root):
    printed = run_in(root, f"echo sign | app --pin {PIN} --library /opt/cloudhsm/lib/libcloudhsm_pkcs11.so")
    assert printed == "5.18\n0x0\n"


@pytest.mark.parametrize("name", ["threads", "forks"])
def test_programs_with_threads_and_children_work(root, name):
    assert run_in(root, f"{name} --pin {PIN} --library /opt/cloudhsm/lib/libcloudhsm_pkcs11.so") == ""


def test_the_engine_signs(root):
    script = """
        export OPENSSL_CONF=/dev/null
        openssl genrsa -engine cloudhsm -out /tmp/key.pem 2048
        openssl req -engine cloudhsm -new -key /tmp/key.pem -subj /CN=old -out /tmp/request.pem
        openssl req -in /tmp/request.pem -verify -noout 2>&1
    """
    assert "verify OK" in run_in(root, script)


def test_the_runtime_keeps_an_hsm_of_its_own(root):
    script = """
        export HSMBRIDGE_HOME=/tmp/home
        hsmbridge init
        hsmbridge key generate-symmetric aes --label own --key-length-bytes 32
        hsmbridge serve
        trap 'hsmbridge serve --stop' EXIT
        echo through the daemon:
        hsmbridge keys --endpoint unix:/tmp/home/engine.sock
    """
    assert " own " in run_in(root, script).partition("through the daemon:")[2]
