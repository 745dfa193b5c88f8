"""Containers with a network of their own, on a machine without a registry, a Docker engine, or published ports."""

import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from support.docs.pages import block
from support.paths import ROOT
from support.waiting import until

BASE = "docker.io/library/debian:trixie-slim"
WITH_PYTHON = "docker.io/library/python:3.15-slim-trixie"
NAME = "hsmbridge-test"
IMAGE = f"localhost/{NAME}"
APPLICATION = f"{IMAGE}-signer"
HOST = "10.9.9.1"
CONTAINER = "10.9.9.2"
FOR_THE_IMAGE = ("root", "mount", "debootstrap", "ip", "micromamba", "podman", "runc")
"""What a test needs that builds and runs the image."""
_CONFIGURATION = Path(__file__).with_name("containers.conf")
_PODMAN = ("podman", "--runtime", "runc", "--cgroup-manager", "cgroupfs", "--storage-driver", "vfs")
_BUILD_OPTIONS = ("--format=docker", "--layers=false", "--isolation=chroot", "--network=host", "--pull=never")
_DOCKER = """#!/bin/sh
case $1 in
    compose) shift; exec docker-compose "$@" ;;
    build) shift; set -- build {build_options} "$@" ;;
esac
CONTAINERS_CONF={configuration} exec podman --storage-driver vfs "$@"
"""


def with_test_images(text: str) -> str:
    """Replace the images that a block names with those of the tests, so that a developer's own stay untouched."""
    text = re.sub(r'(docker run (?:\\\n|.)*? |--tag |--from=|image: |\(")hsmbridge(?=[\s"])', rf"\1{IMAGE}", text)
    return re.sub(r"my-app|(?<=--tag )signer", APPLICATION, text)


def with_test_names(commands: str) -> str:
    """Replace the names of containers, networks and volumes too."""
    return re.sub(r"(?<=[ =])hsm\b(?!\.)", NAME, with_test_images(commands))


def podman(*arguments: str | Path, check: bool = True) -> str:
    """Run podman, and return its output."""
    environment = {**os.environ, "CONTAINERS_CONF": str(_CONFIGURATION)}
    command = [*_PODMAN, *arguments]
    ran = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert not check or ran.returncode == 0, ran.stderr[-3000:]
    return ran.stdout


def has_image(name: str) -> bool:
    return subprocess.run([*_PODMAN, "image", "exists", name], check=False).returncode == 0


def build_image(folder: Path) -> str:
    """Build the image, on stand-ins for its bases unless those are here; return its name."""
    if not (has_image(BASE) and has_image(WITH_PYTHON)):
        base = folder / "base"
        subprocess.run(["debootstrap", "--variant=minbase", "trixie", base], stdout=subprocess.DEVNULL, check=True)
        # The image needs this machine's own CAs to reach packages.
        authorities = Path("usr/local/share/ca-certificates")
        shutil.copytree(Path("/") / authorities, base / authorities, dirs_exist_ok=True)
        with suppress(FileNotFoundError):
            shutil.copy("/etc/pip.conf", base / "etc")
        _import_unless_here(base, BASE)
        subprocess.run([ROOT / ".ci/python", base], check=True)
        _import_unless_here(base, WITH_PYTHON)

    arguments = with_test_images(block("container-build").text).removeprefix("docker build").split()
    podman("build", *_BUILD_OPTIONS, *arguments)
    return IMAGE


def _import_unless_here(system: Path, name: str) -> None:
    if not has_image(name):
        archive = system.with_suffix(".tar")
        subprocess.run(["tar", "-C", system, "-cf", archive, "."], check=True)
        podman("import", archive, name)


def build(name: str, folder: Path) -> str:
    """Build an image from images that are here, and return its name. Docker's format keeps a health check."""
    podman("build", *_BUILD_OPTIONS, "--tag", name, folder)
    return name


@contextmanager
def docker(
    folder: Path, settings: str = 'netns = "slirp4netns"\n', inside: Sequence[str] = ()
) -> Iterator[dict[str, str]]:
    """Serve Docker's API, and return the variables for its clients, with a command ``docker``.

    By default, ports are published by slirp4netns. ``settings`` continue containers.conf, and ``inside`` is the prefix
    of the server's command.
    """
    configuration = folder / "containers.conf"
    engine = '[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\n'
    configuration.write_text(f"{_CONFIGURATION.read_text()}{settings}{engine}")
    command = folder / "bin/docker"
    command.parent.mkdir()
    command.write_text(_DOCKER.format(configuration=configuration, build_options=" ".join(_BUILD_OPTIONS)))
    command.chmod(0o755)
    path = f"{command.parent}:{os.environ['PATH']}"
    address = f"unix://{folder}/docker.sock"
    service = subprocess.Popen(
        [*inside, "podman", "--storage-driver", "vfs", "system", "service", "--time=0", address],
        env={**os.environ, "CONTAINERS_CONF": str(configuration)},
    )
    try:
        until((folder / "docker.sock").exists, "podman listens")
        yield {"DOCKER_HOST": address, "TESTCONTAINERS_RYUK_DISABLED": "true", "PATH": path}
    finally:
        service.terminate()
        service.wait()


class Network:
    """Two machines with a cable between them: one runs containers, the other one their clients."""

    def __init__(self, host: int, container: int) -> None:
        self._host = host
        self.option = f"--network=ns:/proc/{container}/ns/net"

    def outside(self, command: str, **environment: str) -> str:
        """Run a command of a shell on the other machine, and return its output."""
        shell = ["nsenter", "-t", str(self._host), "-n", "sh", "-euc", command]
        ran = subprocess.run(shell, env=os.environ | environment, capture_output=True, text=True, check=False)
        assert ran.returncode == 0, ran.stdout[-3000:] + ran.stderr[-3000:]
        return ran.stdout


@contextmanager
def network() -> Iterator[Network]:
    """Make both, in namespaces that end with the block."""
    host, container = (subprocess.Popen(["unshare", "-n", "sleep", "3600"]) for _ in range(2))
    try:
        own = os.readlink("/proc/self/ns/net")
        until(lambda: all(os.readlink(f"/proc/{each.pid}/ns/net") != own for each in (host, container)), "namespaces")
        for command in (
            f"nsenter -t {host.pid} -n ip link add host0 type veth peer name eth0 netns {container.pid}",
            f"nsenter -t {host.pid} -n ip addr add {HOST}/24 dev host0",
            f"nsenter -t {host.pid} -n ip link set host0 up",
            f"nsenter -t {container.pid} -n ip link set lo up",
            f"nsenter -t {container.pid} -n ip addr add {CONTAINER}/24 dev eth0",
            f"nsenter -t {container.pid} -n ip link set eth0 up",
        ):
            subprocess.run(command.split(), check=True)
        yield Network(host.pid, container.pid)
    finally:
        for process in (host, container):
            process.kill()
            process.wait()


def start(cable: Network, image: str, *options: str) -> float:
    """Start a container with a read-only root; return how long it takes until it answers another machine."""
    hardened = ("--read-only", "--cap-drop=all", "--security-opt=no-new-privileges", f"--volume={NAME}:/data")
    podman("create", "--name", NAME, "--pull=never", cable.option, *hardened, *options, image, "--test-credentials")
    return begin(cable)


def begin(cable: Network) -> float:
    begun = time.monotonic()
    podman("start", NAME)
    asked = f"curl -fs --noproxy '*' http://{CONTAINER}:4566/console/login"
    cable.outside(f'timeout 60 sh -c "until {asked}; do sleep 0.05; done"')
    return time.monotonic() - begun
