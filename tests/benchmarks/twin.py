"""``hsmbridge init --twin``."""

import json
import tempfile
from pathlib import Path

from benchmarks.tasks import Setup, Task, time_program
from bridge.speed.turns import Turn
from support.cli.command import clean_environment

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


def _prepare(setup: Setup, keys: int, mix: str) -> Turn:
    file = setup.new_folder() / "keys.json"
    file.write_text(key_list(MIXES[mix], keys))
    command = [*setup.installation.command, "init", "--hsms=2", "--no-keep-login", f"--twin={file}"]

    def turn() -> float:
        with tempfile.TemporaryDirectory() as folder:
            return time_program(command, clean_environment(Path(folder, "home"), PASSWORDS))

    return turn


def init(keys: int, mix: str = "AES and P-256") -> Task:
    return Task(f"init --twin, {keys:,} keys, {mix}", _prepare, (keys, mix))


SMALL = init(300)._replace(name="300 without RSA")
