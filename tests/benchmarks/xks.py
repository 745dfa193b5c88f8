"""Measure the latency of the external key store proxy under load.

    make bench BENCH=xks BENCH_ARGS="[REQUESTS_PER_SECOND [SECONDS]]"

Half of the requests encrypt a data key, with the integrity check, and half decrypt it, over persistent connections.
Each time counts from when the request was due, so that queueing counts too.
"""

import os
import ssl
import sys
import tempfile
import time
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from botocore.credentials import Credentials
from httpx2 import Client

from bridge.store import create_home
from support.aws.xks_proxy import ENCRYPT, Running, signed, to_decrypt
from support.cli.command import process
from support.users import PASSWORDS

CONNECTIONS = 16
LIMIT_MS = 250  # how long KMS waits for a proxy


def measure(home: Path, rate: int, seconds: int) -> list[float]:
    """Return the sorted latencies in milliseconds."""
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    proxy = Running(home)
    proxy.add_key("orders")
    given = proxy.store()["XksProxyAuthenticationCredential"]
    key = Credentials(given["AccessKeyId"], given["RawSecretAccessKey"])
    encrypt = {**ENCRYPT, "plaintext": b64encode(bytes(32)).decode()}

    with Client(verify=ssl.create_default_context(cafile=proxy.variables["XKS_PROXY_CA"]), trust_env=False) as client:

        def ask(operation: str, fields: dict[str, object]) -> dict[str, str]:
            request = signed(key, f"{proxy.url}/keys/orders/{operation}", fields)
            answer = client.post(request.url, headers=dict(request.headers), content=request.body)
            answer.raise_for_status()
            return dict(answer.json())

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            first, *_ = pool.map(lambda _: ask("encrypt", encrypt), range(CONNECTIONS))
        decrypt = to_decrypt(first)
        begin = time.monotonic() + 1

        def one(number: int) -> float:
            due = begin + number / rate
            time.sleep(max(0.0, due - time.monotonic()))
            ask("decrypt", decrypt) if number % 2 else ask("encrypt", encrypt)
            return 1000 * (time.monotonic() - due)

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            return sorted(pool.map(one, range(rate * seconds)))


def main() -> int:
    rate, seconds = map(int, (sys.argv[1:] + ["100", "10"][len(sys.argv) - 1 :])[:2])
    with tempfile.TemporaryDirectory() as folder:
        home = Path(folder) / "home"
        try:
            times = measure(home, rate, seconds)
        finally:
            process(home, {}, "xks", "--stop")
    shares = {f"{share}%": times[len(times) * share // 100] for share in (50, 99)} | {"most": times[-1]}
    shown = ", ".join(f"{name} {value:.1f} ms" for name, value in shares.items())
    machine = f"{os.cpu_count()} cores with a load of {os.getloadavg()[0]:.1f}"
    print(f"{rate} requests a second for {seconds} s on {machine}: {shown} (limit for 99%: {LIMIT_MS} ms)")
    return int(shares["99%"] > LIMIT_MS)


if __name__ == "__main__":
    sys.exit(main())
