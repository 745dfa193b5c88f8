"""The published packages, installed on an empty machine."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from needs import needs

from bridge import __version__
from bridge.jvm import find_jdk
from soak.containers import BASE, FOR_THE_IMAGE, ROOT, podman

pytestmark = [pytest.mark.soak, pytest.mark.timeout(1800), needs("mvn", "unzip")]

INSTALL = """
exec 2>&1
update-ca-certificates || true
apt-get -qq update
apt-get -qq install --no-install-recommends ca-certificates python3-venv
! command -v cc java
python3 -m venv /new
/new/bin/pip install --quiet /dist/*manylinux*_$(uname -m).whl
export PATH=/new/bin:$PATH HSM_USER=alice HSM_PASSWORD=$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')
HSMBRIDGE_ADMIN_PASSWORD=$HSM_PASSWORD hsmbridge init
python3 -c 'import ctypes, sys; print("loaded", ctypes.CDLL(sys.argv[1]).C_Initialize(None))' "$(hsmbridge pkcs11)"
"""


@pytest.fixture(scope="module")
def dist() -> Path:
    """The folder with all packages."""
    environment = {**os.environ, "PROJECT_URL": "https://example.com/hsmbridge", "JAVA_HOME": str(find_jdk())}
    environment["MAVEN_ARGS"] = f"-Dmaven.repo.local={ROOT / 'build/m2'}"
    ran = subprocess.run([ROOT / ".ci/packages"], env=environment, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout[-3000:] + ran.stderr[-3000:]
    return ROOT / "dist"


def test_there_is_a_wheel_for_each_platform(dist):
    wheels = {re.sub(".*-none-(.*).whl", r"\1", file.name) for file in dist.glob(f"hsmbridge-{__version__}-*.whl")}
    linux = {f"{kind}_{machine}" for kind in ("manylinux_2_17", "musllinux_1_2") for machine in ("x86_64", "aarch64")}
    assert wheels == linux | {"macosx_11_0_x86_64", "macosx_11_0_arm64"}


@needs(*FOR_THE_IMAGE)
def test_the_wheel_needs_neither_a_compiler_nor_a_jdk(dist, image):
    volume = f"--volume={dist}:/dist:ro"
    output = podman("run", "--rm", "--pull=never", "--network=host", volume, BASE, "sh", "-euc", INSTALL)
    assert output.endswith("loaded 0\n"), output


def test_the_maven_artifacts_are_complete(dist):
    for name in ("hsmbridge", "hsmbridge-testcontainers"):
        stem = f"{dist}/maven/io/hsmbridge/{name}/{__version__}/{name}-{__version__}"
        assert all(Path(f"{stem}{end}.sha1").exists() for end in (".pom", ".jar", "-sources.jar", "-javadoc.jar"))
