"""A machine with Docker's API and bridge networks, in which containers find each other by name."""

import os
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from soak.containers import docker
from support.waiting import until

FOR_BRIDGES = ("aardvark-dns", "iptables", "netavark", "slirp4netns")
"""What a test needs for such a machine, beside the image."""


@dataclass(frozen=True)
class DockerHost:
    """Runs commands on that machine, which has no way to any other."""

    inside: tuple[str, ...]
    variables: dict[str, str]

    def attempt(self, *command: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
        """Run a command, whether or not it succeeds."""
        environment = self.variables | variables
        return subprocess.run(
            [*self.inside, *command], env=environment, input="", capture_output=True, text=True, check=False
        )

    def run(self, *command: str | Path, **variables: str) -> str:
        """Run a command that must succeed, and return its output."""
        ran = self.attempt(*command, **variables)
        assert ran.returncode == 0, ran.stdout[-3000:] + ran.stderr[-3000:]
        return ran.stdout

    def types(self, folder: Path, commands: str, **variables: str) -> str:
        """Run shell commands in a folder. All must succeed; return their output."""
        return self.run("env", f"--chdir={folder}", "sh", "-euc", commands, **variables)

    @contextmanager
    def checking_health(self, container: str) -> Iterator[None]:
        """Run a container's health check again and again, as Podman does only with systemd."""
        done = threading.Event()

        def check() -> None:
            while not done.wait(1):
                self.attempt("docker", "healthcheck", "run", container)

        checker = threading.Thread(target=check)
        checker.start()
        try:
            yield
        finally:
            done.set()
            checker.join()


@contextmanager
def docker_host(folder: Path) -> Iterator[DockerHost]:
    """Make the machine in a network namespace, so that this one gets no bridges and no rules for its firewall."""
    holder = subprocess.Popen(["unshare", "-n", "sleep", "3600"])
    try:
        own = os.readlink("/proc/self/ns/net")
        until(lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != own, "a namespace")
        inside = ("nsenter", "-t", str(holder.pid), "-n")
        subprocess.run([*inside, "ip", "link", "set", "lo", "up"], check=True)

        settings = f'[network]\nnetwork_backend = "netavark"\nnetwork_config_dir = "{folder}/networks"\n'
        with docker(folder, settings, inside) as variables:
            yield DockerHost(inside, variables | {"HOME": str(folder)})
    finally:
        holder.kill()
        holder.wait()
