"""Under pytest, a test may create a provider, unless it also uses an earlier one."""

import re

from testing.pytest_runs import run

TESTS = """
from jpype import JClass

providers = []


def create():
    providers.append(JClass("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")())
    return providers[-1]


def use(provider):
    JClass("javax.crypto.KeyGenerator").getInstance("AES", provider).generateKey()


def test_first(cloudhsm_provider):
    use(create())


def test_only_creates(cloudhsm_provider):
    use(cloudhsm_provider)
    use(create())


def test_only_uses(cloudhsm_provider):
    use(providers[0])


def test_creates_and_uses(cloudhsm_provider):
    create()
    use(providers[0])


def test_creates_two(cloudhsm_provider):
    create()
    create()
"""


def test_only_a_test_with_two_providers_fails(machine, tmp_path):
    (tmp_path / "hsmbridge.properties").write_text("user.orders = test-password\nenvironment-login = orders\n")
    output = run(machine, tmp_path, TESTS, "--cloudhsm-properties=hsmbridge.properties")

    assert re.findall(r"^FAILED test_it.py::(\w+)", output, re.MULTILINE) == [
        "test_creates_and_uses",
        "test_creates_two",
    ]
    assert output.count("\nsecond-provider (AWS may refuse)\n") == 2
