"""Advice for a test that another plugin has made fail. The plugin imports this when a test with an HSM fails."""

from __future__ import annotations

import re
import sys
import traceback
from typing import NamedTuple


class _Conflict(NamedTuple):
    """The advice is given if the module is loaded, and the pattern occurs in the traceback of the error or a cause."""

    module: str
    pattern: str
    advice: str


_CONFLICTS = (
    _Conflict(
        "pytest_socket",
        r"SocketBlockedError|SocketConnectBlockedError.*host \"(127\.0\.0\.1|localhost)\"",
        "pytest-socket also blocks the ways to aws_endpoint and to cloudhsm.port. To allow only those, "
        'run pytest with --allow-hosts=127.0.0.1, or replace the marker disable_socket by allow_hosts(["127.0.0.1"]).',
    ),
    _Conflict(
        "botocore",
        r"Signature expired|Signature not yet current|RequestExpired",
        "aws_endpoint refuses a signature of another time, as AWS does. If freezegun or time-machine has changed the "
        'time, add: monkeypatch.setattr("botocore.auth.get_current_datetime", aws_endpoint.now)',
    ),
    _Conflict(
        "moto",
        r"UnrecognizedClientException|InvalidClientTokenId|AuthFailure",
        "moto's mock_aws replaces the access key of aws_endpoint. "
        'Write mock_aws(config={"core": {"mock_credentials": False}}).',
    ),
    _Conflict(
        "pyfakefs",
        r"pyfakefs.fake_|botocore\.exceptions\.DataNotFoundError",
        "pyfakefs hides real files from Python, also those of hsmbridge. Add one with fs.add_real_file(PATH), "
        "and start programs or use boto3 between fs.pause() and fs.resume().",
    ),
    _Conflict(
        "pytest_forked",
        r"does not survive a fork|CKR_CRYPTOKI_NOT_INITIALIZED|error \(not initialized\)",
        "With pytest-forked, a test cannot use a JVM or a PKCS#11 library that a module or an earlier test has "
        "started. Start them inside the test. If only some tests are forked, pass --forked to fork all.",
    ),
)


def advice_on_plugins(error: BaseException) -> list[str]:
    """Return the options of other plugins that may help a test after its error."""
    text = "".join(traceback.format_exception(error))
    return [each.advice for each in _CONFLICTS if each.module in sys.modules and re.search(each.pattern, text)]
