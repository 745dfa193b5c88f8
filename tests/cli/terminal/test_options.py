"""Options that take several values."""

import pytest

from bridge.cli.terminal.options import repeat_variadic_options

NAMES = {"--filter", "--attributes"}


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ("", ""),
        ("--filter a", "--filter a"),
        ("--filter a b c", "--filter a --filter b --filter c"),
        ("--filter=a b", "--filter=a --filter b"),
        ("--filter a --verbose", "--filter a --verbose"),
        ("--filter a b --verbose c", "--filter a --filter b --verbose c"),
        ("--filter a --attributes b c", "--filter a --attributes b --attributes c"),
        ("--filter a --filter b", "--filter a --filter b"),
        ("x --label a b", "x --label a b"),
        ("--filter --verbose", "--filter --verbose"),
        ("--filter a -- b c", "--filter a -- b c"),
    ],
)
def test_option_is_repeated_before_each_value(given, expected):
    assert repeat_variadic_options(given.split(), NAMES) == expected.split()
