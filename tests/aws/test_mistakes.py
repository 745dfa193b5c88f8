"""What the AWS CLI prints after the mistakes of docs/troubleshooting.md."""

import subprocess
import sys
from collections.abc import Mapping

import pytest

from support.aws.served import REGION, Served
from support.docs.messages import quoted
from support.ports import free_port

pytestmark = pytest.mark.programs

IN_REGION = {"AWS_DEFAULT_REGION": REGION}
UNKNOWN_KEY = {"AWS_ACCESS_KEY_ID": "AKIAIOSFODNN7EXAMPLE", "AWS_SECRET_ACCESS_KEY": "of-another-server"}


def list_keys(served: Served, url: str, variables: Mapping[str, str]) -> str:
    """Return the error of a call from a terminal with only these variables. The call never leaves this machine."""
    command = [sys.executable, "-m", "awscli", "kms", "list-keys", "--endpoint-url", url]
    terminal = {"HOME": str(served.home), "AWS_EC2_METADATA_DISABLED": "true", "AWS_MAX_ATTEMPTS": "1", **variables}
    return subprocess.run(command, env=terminal, capture_output=True, text=True, check=False).stderr


def test_the_terminal_has_no_variables(served):
    quoted("You must specify a region").assert_in(list_keys(served, served.url, {}))


def test_the_terminal_has_only_a_region(served):
    quoted("Unable to locate credentials").assert_in(list_keys(served, served.url, IN_REGION))


def test_the_access_key_is_unknown(served):
    error = list_keys(served, served.url, IN_REGION | UNKNOWN_KEY)

    quoted("The security token included in the request is invalid").assert_in(error)


def test_no_server_listens(served):
    error = list_keys(served, f"http://127.0.0.1:{free_port()}", IN_REGION | UNKNOWN_KEY)

    quoted("Could not connect to the endpoint URL").assert_in(error)
