"""A test may create a provider, unless it also uses an earlier one. The tests are in ``cases``."""

import pytest

from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["compiled"], indirect=True)]

FILE = "user.orders = test-password\nenvironment-login = orders\nkey.orders = aes 256\n"


def test_only_a_test_with_two_providers_fails(junit):
    run = junit.run(*(f"SecondProviders${name}" for name in ("AfterStart", "Annotated", "Lazy")), file=FILE)

    after_start = {"createsThenUses": "F", "usesThenCreates": "F", "onlyCreates": ".", "onlyUses": "."}
    assert run.marks("SecondProviders$AfterStart.") == after_start
    assert run.marks("SecondProviders$Annotated.") == after_start
    assert run.marks("SecondProviders$Lazy.") == {"creates": ".", "createsThenUses": "F"}
    assert run.end == ""

    for (trace,) in run.failures().values():
        assert "(second-provider)" in trace
        assert "Place: SecondProviders$Service.<init>(" in trace
