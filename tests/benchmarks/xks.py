"""The latency of the external key store proxy under load.

Half of the requests encrypt a data key, with the integrity check, and half decrypt it, over persistent connections.
Each time counts from when the request was due, so that queueing counts too.
"""

import json
import ssl
import time
from base64 import b64encode
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from botocore.credentials import Credentials
from httpx2 import Client

from benchmarks.processes import hsmbridge, start_server
from benchmarks.tasks import Setup, Task, new_hsm, warmed_up
from bridge.speed.turns import Turn
from support.aws.xks_proxy import ENCRYPT, KEY, USES, signed, to_decrypt

_CONNECTIONS = 16
_RATE = 100
_REQUESTS = 50


def _start_proxy(setup: Setup) -> Callable[[str, dict[str, object]], dict[str, str]]:
    """Return a function that asks a new proxy for an operation with its key."""
    hsm = new_hsm(setup)
    hsmbridge(setup, hsm.environment, *KEY, *USES)
    variables = start_server(setup, hsm.environment, "xks")

    url = variables["XKS_PROXY_URI_ENDPOINT"] + variables["XKS_PROXY_URI_PATH"]
    given = json.loads(Path(variables["XKS_PROXY_CREDENTIALS"]).read_bytes())["XksProxyAuthenticationCredential"]
    key = Credentials(given["AccessKeyId"], given["RawSecretAccessKey"])
    trusted = ssl.create_default_context(cafile=variables["XKS_PROXY_CA"])
    client = setup.enter_context(Client(verify=trusted, trust_env=False))

    def ask(operation: str, fields: dict[str, object]) -> dict[str, str]:
        request = signed(key, f"{url}/keys/orders/{operation}", fields)
        answer = client.post(request.url, headers=dict(request.headers), content=request.body)
        answer.raise_for_status()
        return answer.json()

    return ask


def _prepare(setup: Setup) -> Turn:
    ask = _start_proxy(setup)
    encrypt = {**ENCRYPT, "plaintext": b64encode(bytes(32)).decode()}
    requests = [("encrypt", encrypt), ("decrypt", to_decrypt(ask("encrypt", encrypt)))]
    pool = setup.enter_context(ThreadPoolExecutor(_CONNECTIONS))

    def latency(number: int, began: float) -> float:
        due = began + (1 + number) / _RATE
        time.sleep(max(0.0, due - time.monotonic()))
        ask(*requests[number % 2])
        return time.monotonic() - due

    return warmed_up(lambda: max(pool.map(latency, range(_REQUESTS), [time.monotonic()] * _REQUESTS)))


SLOWEST = Task(f"XKS proxy, slowest of {_REQUESTS} requests at {_RATE} a second", _prepare)
