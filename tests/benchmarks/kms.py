"""KMS Encrypt of 1 KiB, with our server and with moto's.

Eight threads of this process send requests over persistent connections. Servers and clients share the processors.
"""

import json
import os
import shlex
import shutil
import socket
import subprocess
import time
import tomllib
from base64 import b64encode
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from configparser import ConfigParser
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from subprocess import DEVNULL
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from benchmarks.processes import start_server
from benchmarks.tasks import Setup, Task, warmed_up
from bridge.aws.request_filter import RATE
from bridge.speed.measured_hsm import NotInstalled
from bridge.speed.turns import Turn
from support.cli.command import clean_environment
from support.paths import ROOT
from support.ports import free_port
from support.waiting import PATIENCE, until

_THREADS = 8
_TURN_FACTOR = 5  # moto answers each thread only once or twice in a turn of the usual length.


class Kms(NamedTuple):
    """A client that takes far less processor time than boto3."""

    url: str
    credentials: Credentials

    def connect(self) -> closing[HTTPConnection]:
        return closing(HTTPConnection(urlsplit(self.url).netloc, timeout=PATIENCE))

    def signed(self, operation: str, given: Mapping[str, object]) -> Callable[[HTTPConnection], Any]:
        """Sign a request, and return a function that sends it and returns the answer."""
        body = json.dumps(given).encode()
        target = {"Content-Type": "application/x-amz-json-1.1", "X-Amz-Target": f"TrentService.{operation}"}
        request = AWSRequest("POST", f"{self.url}/", target, body)
        SigV4Auth(self.credentials, "kms", "us-east-1").add_auth(request)
        headers = dict(request.headers)

        def send(connection: HTTPConnection) -> Any:
            connection.request("POST", "/", body, headers)
            answer = connection.getresponse()
            content = answer.read()
            assert answer.status == 200, content
            return json.loads(content or "{}")

        return send

    def create_key(self, connection: HTTPConnection) -> str:
        return self.signed("CreateKey", {})(connection)["KeyMetadata"]["KeyId"]


def start_kms(setup: Setup, home: Path) -> Kms:
    variables = start_server(setup, clean_environment(home, {}), "aws")
    profiles = ConfigParser()
    profiles.read(variables["AWS_SHARED_CREDENTIALS_FILE"])
    key = profiles["default"]
    return Kms(variables["AWS_ENDPOINT_URL_KMS"], Credentials(key["aws_access_key_id"], key["aws_secret_access_key"]))


def _find_moto() -> str:
    if found := shutil.which("moto_server") or shutil.which(ROOT / "build/moto/bin/moto_server"):
        return str(found)

    packages = tomllib.loads((ROOT / "pyproject.toml").read_text())["dependency-groups"]["moto"]
    raise NotInstalled("moto", f"`python3 -m venv build/moto && build/moto/bin/pip install {shlex.join(packages)}`")


def _prepare_moto(setup: Setup) -> Turn:
    port = free_port()
    command = [_find_moto(), "--host", "127.0.0.1", "--port", str(port)]
    environment = {"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true"}
    server = setup.enter_context(subprocess.Popen(command, env=environment, stdout=DEVNULL, stderr=DEVNULL))
    setup.callback(server.terminate)

    def listens() -> bool:
        assert server.poll() is None, f"`{shlex.join(command)}` has ended: run it to see why."
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    until(listens, "moto listens")
    return _encrypting(setup, Kms(f"http://127.0.0.1:{port}", Credentials("test", "test")))


def _prepare_ours(setup: Setup) -> Turn:
    return _encrypting(setup, start_kms(setup, setup.new_folder() / "home"))


def _encrypting(setup: Setup, kms: Kms) -> Turn:
    with kms.connect() as connection:
        given = {"KeyId": kms.create_key(connection), "Plaintext": b64encode(bytes(1024)).decode()}

    def repeat(end: float) -> int:
        encrypt = kms.signed("Encrypt", given)
        answered = 0
        with kms.connect() as connection:
            while not answered or (time.perf_counter() < end and answered < RATE // _THREADS):
                encrypt(connection)
                answered += 1
        return answered

    def turn() -> float:
        began = time.perf_counter()
        with ThreadPoolExecutor(_THREADS) as pool:
            answered = sum(pool.map(repeat, [began + _TURN_FACTOR * setup.seconds] * _THREADS))
        seconds = time.perf_counter() - began

        time.sleep(max(0, answered / RATE - seconds))  # On a fast machine, hsmbridge would throttle the next turn.
        return seconds / answered

    return warmed_up(turn)


ENCRYPT = Task(f"KMS Encrypt, 1,024 bytes, {_THREADS} threads", _prepare_ours)
MOTO = Task("moto", _prepare_moto)
