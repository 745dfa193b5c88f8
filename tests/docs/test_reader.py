"""A page that is wrong fails its test."""

import pytest

from support.docs.pages import matches, parse
from support.docs.reader import reader
from support.docs.steps import steps_in

pytestmark = pytest.mark.programs


def follow(text: str) -> str:
    with reader() as newcomer:
        return newcomer.types(*steps_in(parse("page.md", text)))


@pytest.mark.parametrize("shown", ["one two three", "one\n  two three\n", "one … three", "…two…", "one two three …"])
def test_output_may_be_wrapped_and_shortened(shown):
    assert matches(shown, "one two\nthree\n")


@pytest.mark.parametrize("shown", ["", "two", "one two", "two …", "… two", "… three … one …", "one t.o three"])
def test_output_must_be_whole_and_in_its_order(shown):
    assert not matches(shown, "one two\nthree\n")


def test_a_file_is_saved_as_it_stands():
    assert follow("```text file=a/b\n'$HOME'\n```\n```sh\ncat a/b\n```") == "'$HOME'\n"


def test_a_warning_that_the_page_hides_is_noticed():
    with pytest.raises(AssertionError, match=r"page\.md:4 shows"):
        follow("```sh\necho done; echo warning >&2\n```\n```text output\ndone\n```")


def test_a_failure_before_the_shown_output_is_noticed():
    with pytest.raises(AssertionError, match="Failed: false"):
        follow("```sh\nfalse\necho done\n```\n```text output\n…done\n```")


@pytest.mark.parametrize("command", ["true", "false"])
def test_another_exit_code_is_noticed(command):
    with pytest.raises(AssertionError, match="Failed: test"):
        follow(f"```sh exit=3\n{command}\n```")
