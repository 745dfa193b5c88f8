"""The server of a container, and a shell on another machine."""

import re
import subprocess
import sys
from pathlib import Path

from support.aws.served import Served
from support.cli.command import clean_environment, process
from support.ports import free_port


class Container(Served):
    """The server that a container runs, but without the container."""

    def __init__(self, home: Path, *options: str, **variables: str) -> None:
        self.port = free_port()
        self.environment_variables = variables
        ready = ("--ready", "--listen", "127.0.0.1:0", "--hsm-ports", str(self.port))
        super().__init__(home, *ready, *options, **variables)

    def run_here(self, *arguments: str) -> str:
        """Run a command in the container."""
        ran = process(self.home, self.environment_variables, *arguments)
        assert ran.returncode == 0, ran.stdout
        return ran.stdout

    def elsewhere(self, command: str) -> str:
        """Run a shell command on a machine that has the output of `hsmbridge aws login`, and no HSM."""
        printed = self.run_here("aws", "login")
        # Without them, AWS's client would ask AWS.
        assert {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL_CLOUDHSM_V2"} <= set(re.findall(r"export (\w+)=", printed))
        environment = clean_environment(self.home.with_name("elsewhere"), {})
        environment["PATH"] = f"{Path(sys.executable).parent}:{environment['PATH']}"
        environment["TMPDIR"] = str(self.home.parent)
        shell = ["sh", "-euc", f'eval "$1"\n{command}', "sh", printed]
        ran = subprocess.run(shell, env=environment, capture_output=True, text=True, check=False)
        assert ran.returncode == 0, ran.stderr + ran.stdout
        return ran.stdout
