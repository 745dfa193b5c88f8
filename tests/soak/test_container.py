"""The image: access from another machine, any user id, shutdown, persistence and size."""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge import __version__
from soak.containers import BASE, CONTAINER, FOR_THE_IMAGE, NAME, Network, begin, network, podman, start
from support.needs import needs
from support.waiting import until

pytestmark = [pytest.mark.soak, pytest.mark.timeout(1800), needs(*FOR_THE_IMAGE, "curl")]

KEYTOOL = """
keytool -providerclass com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider -providerpath "$JAR" -storetype CloudHSM \\
    -keystore "$KEYS" -storepass:env HSM_PASSWORD"""


@pytest.fixture
def cable(image: str) -> Iterator[Network]:
    try:
        with network() as both:
            yield both
    finally:
        podman("rm", "--force", "--volumes", NAME, check=False)
        podman("volume", "rm", "--force", NAME, check=False)


def login() -> str:
    return podman("exec", f"--env=HSMBRIDGE_HOST={CONTAINER}", NAME, "hsmbridge", "aws", "login")


@pytest.mark.parametrize("user", ["1000:1000", "4711:4711"])
def test_a_java_program_elsewhere_signs_and_nothing_is_lost(cable, image, user, tmp_path):
    ready = start(cable, image, f"--user={user}")
    jar = Path(__file__).parents[2] / "bridge/jvm/hsmbridge.jar"
    given = {"JAR": str(jar), "KEYS": str(tmp_path / "keys.p12"), "HSMBRIDGE_HOME": str(tmp_path), "LOGIN": login()}
    made = f'eval "$LOGIN"; {KEYTOOL} -genkeypair -alias signer -keyalg RSA -dname CN=signer 2>&1'
    cable.outside(made, **given)
    podman("kill", "--signal=KILL", NAME)
    until(lambda: "true" not in podman("inspect", "--format={{.State.Running}}", NAME), "it stops")
    again = begin(cable)
    assert "PrivateKeyEntry" in cable.outside(f'eval "$LOGIN"; {KEYTOOL} -list', **given)
    assert login().partition("HSMBRIDGE_CONFIG")[0] == given["LOGIN"].partition("HSMBRIDGE_CONFIG")[0]
    begun = time.monotonic()
    podman("stop", "--time=20", NAME)
    stopped = time.monotonic() - begun
    print(f"ready in {ready:.1f} s, again in {again:.1f} s, stopped in {stopped:.1f} s")
    assert podman("logs", NAME).count('"message": "stopped"') == 2  # the cluster's daemon too
    assert podman("inspect", "--format={{.State.ExitCode}}", NAME).strip() != "137", "it had to be killed"


def test_the_image_is_small_and_has_no_secret(image):
    size, base = (int(podman("inspect", "--format={{.Size}}", each)) for each in (image, BASE))
    print(f"{size / 1e6:.0f} MB, {(size - base) / 1e6:.0f} MB above the base image")
    assert size <= 363e6
    assert size - base < 110e6
    (facts,) = json.loads(podman("inspect", image))
    assert facts["Config"]["User"] == "1000:1000"
    assert not any(word in json.dumps(facts["Config"]["Env"]) for word in ("PASS", "SECRET", "KEY"))
    found = podman(
        *("run", "--rm", "--pull=never", "--network=none", "--user=0", "--entrypoint=sh", image, "-c"),
        "ls /data; test ! -e /source; command -v java gcc pip; find / -xdev -name '*.key' -o -xdev -name env.sh",
    )
    assert found == ""


def test_the_image_has_one_python_which_is_that_of_the_tree(image):
    look = """
    find / -xdev -name 'python3*' ! -type d
    command -v hsmbridge python3 cloudhsm-cli
    /opt/hsmbridge/bin/hsmbridge --version
    find /opt/cloudhsm -name '*.pom'
    """
    found = podman("run", "--rm", "--pull=never", "--network=none", "--user=0", "--entrypoint=bash", image, "-c", look)
    assert found.splitlines() == [
        "/opt/cloudhsm/runtime/bin/python3",
        "/opt/cloudhsm/runtime/bin/hsmbridge",
        "/opt/cloudhsm/runtime/bin/python3",
        "/opt/cloudhsm/bin/cloudhsm-cli",
        f"hsmbridge, version {__version__}",
    ]


def test_the_container_is_healthy_and_serves_the_jars(cable, image):
    start(cable, image)
    podman("healthcheck", "run", NAME)
    artifacts = [
        f"maven/io/hsmbridge/{name}/{__version__}/{name}-{__version__}{classifier}.jar"
        for name in ("hsmbridge", "hsmbridge-testcontainers")
        for classifier in ("", "-sources", "-javadoc")
    ]
    for path in ("hsmbridge.jar", *artifacts):
        assert cable.outside(f"curl -fs --noproxy '*' http://{CONTAINER}:4566/{path} | head -c 2") == "PK"
