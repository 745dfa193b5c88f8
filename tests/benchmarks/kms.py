"""Measure the rate of KMS Encrypt for 1 KiB, in turns with moto's server.

    pip install 'moto[server]'
    make bench BENCH=kms BENCH_ARGS="[ROUNDS]"

Eight threads of one process send requests over persistent connections. Servers and clients share the processors.
"""

import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from base64 import b64encode
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from statistics import median
from urllib.parse import urlsplit

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from support.aws.served import Served

THREADS = 8
SECONDS = 3.0
LIMIT = 500  # requests a second


class Encryption:
    """A key of KMS at an address, and a signed request that encrypts with it."""

    def __init__(self, url: str, credentials: Credentials) -> None:
        self.url = url
        self.credentials = credentials
        with closing(HTTPConnection(urlsplit(self.url).netloc)) as connection:
            key = self.send(connection, *self.sign("CreateKey", {}))["KeyMetadata"]["KeyId"]
        given = {"KeyId": key, "Plaintext": b64encode(bytes(1024)).decode()}
        self.request = self.sign("Encrypt", given)

    def sign(self, operation: str, given: dict[str, str]) -> tuple[str, dict[str, str]]:
        headers = {"Content-Type": "application/x-amz-json-1.1", "X-Amz-Target": f"TrentService.{operation}"}
        request = AWSRequest("POST", f"{self.url}/", headers, json.dumps(given))
        SigV4Auth(self.credentials, "kms", "us-east-1").add_auth(request)
        return request.body, dict(request.headers)

    def send(self, connection: HTTPConnection, body: str, headers: dict[str, str]) -> dict[str, dict[str, str]]:
        connection.request("POST", "/", body, headers)
        answer = connection.getresponse()
        content = answer.read()
        assert answer.status == 200, content
        return dict(json.loads(content))

    def rate(self) -> float:
        """Return the requests per second."""
        end = time.monotonic() + SECONDS

        def work(_: int) -> int:
            answered = 0
            with closing(HTTPConnection(urlsplit(self.url).netloc)) as connection:
                while time.monotonic() < end:
                    self.send(connection, *self.request)
                    answered += 1
            return answered

        with ThreadPoolExecutor(THREADS) as pool:
            return sum(pool.map(work, range(THREADS))) / SECONDS


@contextmanager
def moto() -> Iterator[str]:
    """Start moto's server and return its address."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with subprocess.Popen(["moto_server", "-p", str(port)], stderr=subprocess.DEVNULL) as server:
        while True:
            try:
                socket.create_connection(("127.0.0.1", port)).close()
                break
            except ConnectionRefusedError:
                time.sleep(0.1)
        yield f"http://127.0.0.1:{port}"
        server.terminate()


def main() -> int:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 5
    with tempfile.TemporaryDirectory(dir="/tmp") as folder, moto() as other:
        served = Served(Path(folder) / "home")
        try:
            key = served.client("kms")._request_signer._credentials
            servers = {"hsmbridge": Encryption(served.url, key), "moto": Encryption(other, key)}
            rates = [{name: server.rate() for name, server in servers.items()} for _ in range(rounds)]
        finally:
            served.run("--stop")
    for name in servers:
        found = sorted(each[name] for each in rates)
        print(f"{name}: {median(found):.0f} a second ({found[0]:.0f} to {found[-1]:.0f})")
    print(f"{median(each['hsmbridge'] / each['moto'] for each in rates):.2f} times moto's rate")
    print(f"{os.cpu_count()} cores with a load of {os.getloadavg()[0]:.1f}; the limit is {LIMIT} a second")
    return int(median(each["hsmbridge"] for each in rates) < LIMIT)


if __name__ == "__main__":
    sys.exit(main())
