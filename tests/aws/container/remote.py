"""Commands on another machine, which has only the variables that ``hsmbridge aws login`` prints."""

from pathlib import Path

from support.aws.served import Served
from support.cli.command import answer, run

TEST_KEY = {"aws_access_key_id": "test", "aws_secret_access_key": "test"}
GENERATE = "key generate-asymmetric-pair ec --curve secp256r1 --public-label new --private-label signer"
SIGN = "crypto sign ecdsa --key-filter attr.label=signer --hash-function sha256 --data aGVsbG8="


def login_variables(server: Served, *options: str, **environment: str) -> dict[str, str]:
    result = run(server.home, environment, "aws", "login", "--format", "env", *options)
    assert result.exit_code == 0, result.output
    return dict(line.split("=", 1) for line in result.stdout.splitlines())


def sign(home: Path, variables: dict[str, str]) -> None:
    answer(run(home, variables, *GENERATE.split(), "--private-attributes", "sign=true"))
    assert answer(run(home, variables, *SIGN.split()))["signature"]
