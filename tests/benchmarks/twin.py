"""How the time of ``hsmbridge init --twin`` grows with the keys: ``make bench BENCH=twin``.

The exit code is 1 if ten times the keys take more than twelve times as long.
"""

import json
import os
import subprocess
import sys
import tempfile
import timeit
from pathlib import Path

LIMIT = 12
ROUNDS = 3
SMALL = 300
LARGE = 3000
PASSWORDS = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_PASSWORD": "a-password"}

AES = {"key-type": "aes", "key-length-bytes": 32}
EC = {"key-type": "ec", "class": "private-key", "curve": "secp256r1"}
RSA = {"key-type": "rsa", "class": "private-key", "modulus-size-bits": 2048}
MIXES = {"AES and P-256": [AES, EC], "a tenth RSA-2048": [RSA, *[AES, AES, EC] * 3]}


def key_list(kinds: list[dict], count: int) -> str:
    keys = [
        {
            "key-reference": f"0x{number:016x}",
            "key-info": {"key-owners": [{"username": f"user{number % 5}"}]},
            "attributes": {"label": f"key-{number}", **kinds[number % len(kinds)]},
        }
        for number in range(count)
    ]
    return json.dumps({"error_code": 0, "data": {"matched_keys": keys}}, indent=2)


def seconds(keys: str) -> float:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "keys.json")
        file.write_text(keys)
        command = [sys.executable, "-m", "bridge.cli", "init", "--home", f"{folder}/home", "--hsms=2", f"--twin={file}"]
        start = timeit.default_timer()
        subprocess.run(command, env=os.environ | PASSWORDS, stdin=subprocess.DEVNULL, capture_output=True, check=True)
        return timeit.default_timer() - start


def main() -> int:
    ratios = []
    for name, kinds in MIXES.items():
        rounds = [(seconds(key_list(kinds, SMALL)), seconds(key_list(kinds, LARGE))) for _ in range(ROUNDS)]
        small = min(each[0] for each in rounds)
        large = min(each[1] for each in rounds)
        ratios.append(large / small)
        print(f"{name}: {SMALL} keys {small:.2f} s, {LARGE} keys {large:.2f} s, ratio {ratios[-1]:.1f} (limit {LIMIT})")
    return int(max(ratios) > LIMIT)


if __name__ == "__main__":
    sys.exit(main())
