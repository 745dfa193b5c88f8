"""What no HSM holds is refused before the work on each line."""

import pytest

from bridge.properties.reading import read_properties
from bridge.twin.issuing import MAX_ISSUERS
from bridge.twin.plan import plan_as_read, plan_of
from properties.clusters import refusal


def lines(pattern, count):
    return "".join(f"{pattern.format(number, number - 1)}\n" for number in range(1, count + 1))


@pytest.mark.parametrize(
    ("pattern", "limit", "kind"),
    [
        ("key.k{} = aes 1", 16_666, "keys"),
        ("key.k{} = EC P-1", 3_333, "halves of key pairs"),
        ("certificate.k{} = subject=", 3_333, "halves of key pairs"),
        ("user.k{} =", 1_024, "users"),
    ],
)
def test_the_lines_are_counted_before_any_value_is_parsed(save, pattern, limit, kind):
    message = refusal(save(lines(pattern, limit + 1)))

    assert f"line {limit + 1}: An HSM holds at most {limit:,} {kind}, and the file has {limit + 1:,} lines" in message


def test_the_limit_of_a_type_comes_before_any_key_is_planned(save):
    file = save("key.first = ed25519\n" + lines("key.k{} = aes 128", 3_300) + "hsm-type = hsm1.medium")

    assert "line 3301: An hsm1.medium holds at most 3,300 keys" in refusal(file)


def chain(length):
    return "key.k0 = p256 purpose=ca\n" + lines("key.k{} = p256 purpose=ca issuer=k{}", length)


def test_a_chain_of_issuers_has_a_limit(save):
    assert len(plan_of(properties=read_properties(save(chain(MAX_ISSUERS)))).keys) == 2 * (MAX_ISSUERS + 1)
    assert f"line {MAX_ISSUERS + 2}: A certificate has at most 100 issuers above it" in refusal(save(chain(1_500)))


def test_a_longer_chain_is_still_read_for_the_volume_that_has_it(save):
    assert len(plan_as_read(properties=read_properties(save(chain(MAX_ISSUERS + 1)))).refusals) == 1
