"""Start the programs of the folder ``java`` in a JVM that Python does not host."""

import json
import os
import tempfile
from pathlib import Path

from bridge.jvm import jar_path
from platforms.programs import jdk_tool

SOURCES = Path(__file__).with_name("java")
_MAC_KEY = {
    "key-reference": "0x0000000000040400",
    "key-info": {"key-owners": [{"username": "alice", "key-coverage": "full"}], "shared-users": []},
    "attributes": {
        "key-type": "generic-secret",
        "class": "secret-key",
        "label": "production-mac",
        "key-length-bytes": 32,
        "token": True,
        "sign": True,
    },
}


def java_command(program: str, *jars: Path) -> list[str]:
    """Return the words that run a program from its source, with the provider's jar."""
    class_path = os.pathsep.join(map(str, (jar_path(), *jars)))
    options = ["-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", f"-Djava.io.tmpdir={tempfile.gettempdir()}"]
    return [jdk_tool("java"), *options, "-cp", class_path, str(SOURCES / f"{program}.java")]


def write_twin(folder: Path) -> None:
    """Write ``keys.json``, the twin that those programs use."""
    (folder / "keys.json").write_text(json.dumps({"error_code": 0, "data": {"matched_keys": [_MAC_KEY]}}))
