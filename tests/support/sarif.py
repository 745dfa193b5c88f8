"""Read SARIF with its published schema, and with Microsoft's sarif-tools."""

import json
from datetime import UTC, datetime
from typing import Any
from urllib.parse import unquote

from jsonschema import Draft4Validator
from sarif.sarif_file import SarifFile

from support.paths import TESTS

_SCHEMA = json.loads((TESTS / "vectors/sarif/sarif-schema-2.1.0.json").read_bytes())


def valid_run(text: str) -> dict[str, Any]:
    """Return the only run of a log that fits the schema."""
    log = json.loads(text)
    Draft4Validator(_SCHEMA, format_checker=Draft4Validator.FORMAT_CHECKER).validate(log)
    (run,) = log["runs"]
    return run


def records(text: str) -> list[dict[str, Any]]:
    """Return the results as sarif-tools reads them."""
    valid_run(text)
    return SarifFile("hsmbridge.sarif", json.loads(text), mtime=datetime.now(UTC)).get_records()


def positions(text: str) -> list[tuple[str, str, int]]:
    """Return the finding, the file and the line of each result."""
    return [(each["Code"], unquote(each["Location"]), int(each["Line"])) for each in records(text)]
