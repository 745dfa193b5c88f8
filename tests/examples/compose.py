"""The services of a Compose file as processes: volumes are folders, and services are ports of 127.0.0.1.

An application sees its volumes in a mount namespace, so they must be below /opt.
"""

import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

import yaml

from bridge.jvm import find_jdk
from support.aws.container import Container
from support.cli.command import clean_environment
from support.mounting import OWN_OPT, mount_namespace
from support.ports import free_port
from support.short_lived import QUICK_START
from support.waiting import until

Ran = subprocess.CompletedProcess[str]

_VARIABLE = re.compile(r"\$\{(?P<name>\w+)(?::-(?P<default>[^}]*)|:\?[^}]*)?\}")


class Volume(NamedTuple):
    source: Path
    target: str
    is_read_only: bool = False


class Project:
    """The files compose.yaml and compose.override.yaml of a folder. ``variables`` are those of the user's shell."""

    def __init__(self, folder: Path, **variables: str) -> None:
        self.folder = folder
        self._urls: dict[str, str] = {}
        self.services = _services(folder / "compose.yaml", variables)

        if (folder / "compose.override.yaml").exists():
            for name, more in _services(folder / "compose.override.yaml", variables).items():
                self.services[name]["environment"] |= more.get("environment", {})
                self.services[name]["volumes"] += more.get("volumes", [])

    @contextmanager
    def hsm(self) -> Iterator[Container]:
        """Run the service hsm during a block."""
        service = self.services["hsm"]
        variables = {name: self._outside_of_hsm(value) for name, value in service["environment"].items()}
        variables["HSMBRIDGE_HOST"] = "127.0.0.1"

        with Container(self.folder / "data", *service["command"], **variables) as server:
            self._urls["http://hsm:4566"] = server.url
            yield server

    def exec_in_hsm(self, server: Container, line: str) -> str:
        """Run a line that begins with ``docker compose exec hsm``, and return its output."""
        words = shlex.split(line.replace("\\\n", ""))
        assert words[:4] == ["docker", "compose", "exec", "hsm"]

        variables = clean_environment(server.home, server.environment_variables)
        variables["PATH"] = f"{Path(sys.executable).parent}:{variables['PATH']}"
        command = [self._outside_of_hsm(word) for word in words[4:]]
        ran = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
        assert ran.returncode == 0, ran.stdout + ran.stderr
        return ran.stdout

    @contextmanager
    def moto(self, programs: Path) -> Iterator[None]:
        """Run the service moto during a block, with the programs of a folder, once its health check passes."""
        service = self.services["moto"]
        own_port = service["entrypoint"][-1]
        port = str(free_port())

        def here(words: list[str]) -> list[str]:
            return [word.replace("0.0.0.0", "127.0.0.1").replace(own_port, port) for word in words]  # noqa: S104

        def is_healthy() -> bool:
            assert server.poll() is None, (self.folder / "moto.log").read_text()
            check = here(["/bin/sh", "-c", service["healthcheck"]["test"]])
            return subprocess.run(check, env=variables, capture_output=True, check=False).returncode == 0

        variables = {"PATH": str(programs), "HOME": str(self.folder)}
        with (
            (self.folder / "moto.log").open("w") as log,
            subprocess.Popen(here(service["entrypoint"]), env=variables, stdout=log, stderr=log) as server,
        ):
            try:
                until(is_healthy, "moto listens")
                self._urls[f"http://moto:{own_port}"] = f"http://127.0.0.1:{port}"
                yield
            finally:
                server.terminate()

    def run(self, name: str, *command: str | Path, without: str = "") -> Ran:
        """Run a service to its end, by default its ``entrypoint``. ``without`` names a variable to leave out."""
        service = self.services[name]
        own = {key: self._urls.get(value, value) for key, value in service["environment"].items() if key != without}
        # Otherwise a client of AWS would call another machine.
        endpoints = [value for key, value in own.items() if key.startswith("AWS_ENDPOINT_URL")]
        assert "AWS_ENDPOINT_URL" in own
        assert {urlsplit(url).hostname for url in endpoints} == {"127.0.0.1"}

        return run_with_volumes(self.folder, self._volumes(name), [*(command or service["entrypoint"])], own)

    def _volumes(self, service: str) -> list[Volume]:
        found = []
        for line in self.services[service].get("volumes", []):
            source, target, *options = line.split(":")
            found.append(Volume(self.folder / source, target, "ro" in options))
        return found

    def _outside_of_hsm(self, text: str) -> str:
        """Replace the paths of the service's volumes with those on this machine."""
        sources = {volume.target: str(volume.source) for volume in self._volumes("hsm")}
        return re.sub(r"(?<!\S)/[\w.-]+", lambda path: sources.get(path[0], path[0]), text)


def _services(file: Path, variables: Mapping[str, str]) -> dict[str, dict]:
    def value_of(match: re.Match[str]) -> str:
        value = variables.get(match["name"], match["default"])
        assert value is not None, f"{match['name']} is not set"
        return value

    services = yaml.safe_load(file.read_text())["services"]
    for service in services.values():
        service["environment"] = {
            name: _VARIABLE.sub(value_of, value) for name, value in service.get("environment", {}).items()
        }
    return services


def run_with_volumes(folder: Path, volumes: list[Volume], command: list[str | Path], own: Mapping[str, str]) -> Ran:
    """Run a command in a folder as in a container: with volumes, a JDK, the AWS CLI, and only these variables."""
    script = OWN_OPT
    for source, target, is_read_only in volumes:
        assert target.startswith("/opt/")
        if source.is_dir():
            script += f"mkdir -p {target}\n"
        else:
            script += f"mkdir -p {Path(target).parent}\n[ -e {target} ] || touch {target}\n"
        script += f"mount --bind -o {'ro' if is_read_only else 'rw'} {shlex.quote(str(source))} {target}\n"

    with tempfile.TemporaryDirectory() as text:
        opt = Path(text, "opt")
        for volume in volumes:
            (opt / Path(volume.target).parts[2]).mkdir(parents=True, exist_ok=True)
        Path(text, "aws").symlink_to(Path(sys.executable).with_name("aws"))

        variables = {
            "PATH": f"{text}:{find_jdk()}/bin:/usr/bin:/bin",
            "HOME": text,
            "JDK_JAVA_OPTIONS": " ".join(QUICK_START),
            "AWS_EC2_METADATA_DISABLED": "true",
        }
        shell = [*mount_namespace(), "sh", "-euc", f'{script}exec "$@"', "sh", opt, *command]
        return subprocess.run(shell, cwd=folder, env=variables | own, capture_output=True, text=True, check=False)
