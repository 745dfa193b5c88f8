"""A user's machine, on which tests with hsmbridge's fixtures run."""

from dataclasses import dataclass
from pathlib import Path

TWIN = """{"matched_keys": [{"attributes": {"label": "data", "key-type": "aes", "key-length-bytes": 32},
  "key-info": {"key-owners": [{"username": "app"}]}}]}"""


@dataclass(frozen=True)
class Machine:
    """The environment of a user's program, and a temporary folder whose path is short enough for sockets."""

    environment: dict[str, str]
    temporary: Path
