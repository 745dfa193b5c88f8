"""Trees in temporary folders, and the clusters that they use."""

import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from bridge.jvm import find_jdk
from support.aws.container import Container
from support.cli.command import ADMIN, ALICE, run
from support.short_lived import QUICK_START

PIN = f"alice:{ALICE['HSM_PASSWORD']}"
LOGIN = {**ALICE, "CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": PIN}
COMPONENTS = ("cli", "jce", "pkcs11", "dyn")

Ran = subprocess.CompletedProcess[str]


def answers(output: str) -> list[Any]:
    """Return the data of each answer of an interactive session."""
    return [json.loads(text)["data"] for text in re.findall(r"(?ms)^\{.*?^\}", output)]


class Cluster(Container):
    """A cluster with the crypto user alice, at one port of 127.0.0.1."""

    def __init__(self, home: Path, *options: str) -> None:
        super().__init__(home, *options, **ALICE, **ADMIN)
        (folder,) = (home / "clusters").iterdir()
        self.identifier = folder.name
        self.ca = folder / "identity/customerCA.crt"
        self.address = f"127.0.0.1:{self.port}"


@contextmanager
def running_cluster(*options: str) -> Iterator[Cluster]:
    folder = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))  # the socket's path must be short
    try:
        with Cluster(folder / "home", *options) as cluster:
            yield cluster
    finally:
        shutil.rmtree(folder)


class Tree:
    """A tree, whose programs run as on an application's machine: with a login, no home, and no HSM."""

    def __init__(self, root: Path, *options: str) -> None:
        self.root = root
        self.ca = root / "etc/customerCA.crt"
        self.module = root / "lib/libcloudhsm_pkcs11.so"
        self.installed = run(root.with_name("no-home"), {}, "install-client", "--prefix", root, *options)
        assert self.installed.exit_code == 0, self.installed.output
        (self.jar,) = (root / "java").iterdir()

    def environment(self, **variables: str) -> dict[str, str]:
        path = f"{self.root}/bin:{find_jdk()}/bin:{os.environ['PATH']}"
        own = {"PATH": path, "HOME": "/nonexistent", "OPENSSL_ENGINES": f"{self.root}/lib/engines"}
        needed = {name: os.environ[name] for name in ("LD_LIBRARY_PATH",) if name in os.environ}
        return {**needed, **own, "AWS_EC2_METADATA_DISABLED": "true", **LOGIN, **variables}

    def run(self, *command: object, stdin: str = "", **variables: str) -> Ran:
        words = [str(word) for word in command]
        streams = {"input": stdin, "capture_output": True, "text": True, "errors": "replace"}
        return subprocess.run(words, env=self.environment(**variables), cwd=self.root.parent, **streams)

    def ok(self, *command: object, stdin: str = "", **variables: str) -> str:
        ran = self.run(*command, stdin=stdin, **variables)
        assert ran.returncode == 0, ran.stdout + ran.stderr
        return ran.stdout

    def configure(self, component: str, *options: object, **variables: str) -> None:
        ran = self.run(f"configure-{component}", *options, **variables)
        assert ran.stdout + ran.stderr == ""
        assert ran.returncode == 0

    def cli(self, line: str, **variables: str) -> Any:
        """Run cloudhsm-cli, and return the data of its answer."""
        return json.loads(self.ok("cloudhsm-cli", *shlex.split(line), **variables))["data"]

    def cli_refusal(self, line: str, **variables: str) -> str:
        ran = self.run("cloudhsm-cli", *shlex.split(line), **variables)
        assert ran.returncode == 1, ran.stdout + ran.stderr
        return json.loads(ran.stdout)["data"]

    def java(self, *arguments: object, **variables: str) -> Ran:
        return self.run("java", *QUICK_START, *arguments, **variables)

    def config(self, component: str) -> Path:
        return self.root / f"etc/cloudhsm-{component}.cfg"

    def content(self, component: str) -> Any:
        return json.loads(self.config(component).read_text())

    def cluster(self, component: str) -> Any:
        """Return the entry of the only cluster in a component's file."""
        (entry,) = self.content(component)["clusters"]
        return entry["cluster"]

    def log(self, component: str) -> str:
        return "".join(file.read_text() for file in sorted(self.root.glob(f"run/cloudhsm-{component}.log*")))

    def use(self, cluster: Cluster) -> None:
        """Point all components to a cluster."""
        result = run(cluster.home, {}, "install-client", "--prefix", self.root, "--configure")
        assert result.exit_code == 0, result.output

    def set_address(self, component: str, port: int) -> None:
        content = self.content(component)
        content["clusters"][0]["cluster"]["servers"][0]["port"] = port
        self.config(component).write_text(json.dumps(content))
