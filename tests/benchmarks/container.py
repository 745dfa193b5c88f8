"""How soon a new container answers. This needs root and Podman, and builds the image."""

import shutil
import time

from soak.containers import NAME, build_image, network, podman, start

from benchmarks.processes import start_server
from benchmarks.tasks import Setup, Task, warmed_up
from bridge.speed.measured_hsm import NotInstalled
from bridge.speed.turns import Turn
from support.cli.command import clean_environment


def _prepare_container(setup: Setup) -> Turn:
    if not shutil.which("podman"):
        raise NotInstalled("Podman", "`sudo apt-get install podman`")
    image = build_image(setup.new_folder())
    cable = setup.enter_context(network())

    def turn() -> float:
        try:
            return start(cable, image)
        finally:
            podman("rm", "--force", NAME, check=False)
            podman("volume", "rm", "--force", NAME, check=False)

    return turn


def _prepare_server(setup: Setup) -> Turn:
    def turn() -> float:
        with Setup(setup.seconds) as own:
            began = time.perf_counter()
            start_server(own, clean_environment(own.new_folder() / "home", {}), "aws", "--ready")
            return time.perf_counter() - began

    return warmed_up(turn)


CONTAINER = Task("a new container, until it answers", _prepare_container)
SERVER = Task("aws --ready", _prepare_server)
