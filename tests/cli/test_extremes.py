"""Absurd numbers and texts, as a program might generate them, are refused with a clear message."""

import pytest

from support.cli.command import ADMIN, ALICE, run

HUGE = "9" * 23
LONG = "x" * 5000
NESTED = "unwrap-template=" * 3000 + "sign=true"
LOGIN = f"loginHSM -u CU -s alice -p {ALICE['HSM_PASSWORD']}".split()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["audit", "show", "--since", HUGE], "is not in the range"),
        (["fault", "--slow", HUGE], "is not in the range"),
        (["aws", "move-clock", "999999d"], "at most 100 years"),
        (["speed", "--seconds", "nan"], "is not a number"),
        (["key", "list", "--filter", f"attr.{NESTED}"], "a template cannot hold another template"),
        (
            ["key", "generate-symmetric", "aes", "--label", "a", "--key-length-bytes", "32", "--attributes", NESTED],
            "a template cannot hold another template",
        ),
        (["cluster", "backup", "--key-file", LONG, "a.backup"], "cannot be written: File name too long"),
        (["configure", "--log-file", "\udcff"], "valid UTF-8"),
        (
            ["key_mgmt_util", "singlecmd", *LOGIN, "genRSAKeyPair", "-m", "2048", "-e", "-1", "-l", "a"],
            "-e is a number",
        ),
        (["key_mgmt_util", "singlecmd", *LOGIN, "findKey", "-m", "/bin/sh"], "is not text"),
        (["key_mgmt_util", "singlecmd", *LOGIN, "setAttribute", "-o", "262144", "-a", "1"], "Aborted!"),
    ],
    ids=lambda value: " ".join(value)[:40] if isinstance(value, list) else "",
)
def test_extreme_value_gives_a_message_not_a_crash(home, arguments, message):
    result = run(home, {**ADMIN, **ALICE}, *arguments)
    assert result.exit_code != 0
    assert message in result.stderr + result.stdout


def test_long_cluster_identifier_is_accepted(home):
    result = run(home, {**ADMIN, **ALICE}, "configure", "add-cluster", "--cluster-id", LONG, "-a", "127.0.0.1")
    assert result.exit_code == 0
    assert LONG in result.stdout
