"""The tables of docs/reference/attributes.md are complete, and agree with the engine."""

import pytest

from bridge.engine import Attribute
from docs.attribute_tables import INTERNAL, JAVA_CONSTANTS, MEANINGS, table_of_defaults, table_of_names
from support.docs.pages import text_of

PAGE = text_of("docs/reference/attributes.md")


@pytest.mark.parametrize("table", [table_of_defaults, table_of_names])
def test_the_page_has_the_generated_table(table):
    assert f"\n\n{table()}\n\n" in PAGE


def test_each_attribute_of_the_engine_has_a_meaning():
    assert MEANINGS.keys() == set(Attribute) - INTERNAL


def test_the_page_names_each_attribute_of_java():
    assert [name for name in JAVA_CONSTANTS if f"`{name}`" not in PAGE] == []
