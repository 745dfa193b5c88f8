"""The manual's table of settings is current, and the names in it exist."""

import re

from bridge.cli.commands.aws.command import aws
from bridge.cli.commands.init import init
from bridge.properties.settings import SETTINGS
from bridge.testing.pytest_settings import OPTIONS
from properties.manual import BY_KEY, NOT_IN_THE_FILE, ONLY_CONTAINER, table
from support.docs.pages import text_of

ANNOTATIONS = "java/junit/src/main/java/io/hsmbridge/junit"
ALL = BY_KEY | NOT_IN_THE_FILE


def name_in(example: str) -> str:
    return re.split("[ =]", example)[0]


def test_the_manual_has_the_table():
    assert table() in text_of("docs/reference/settings.md")


def test_the_keys_are_those_of_the_file():
    assert BY_KEY.keys() <= {each.key for each in SETTINGS.values()}


def test_the_table_has_all_elements_of_the_annotation():
    elements = re.findall(r"(\w+)\(\) default ", text_of(f"{ANNOTATIONS}/CloudHsmTest.java"))

    assert {name_in(each.annotation) for each in ALL.values() if "=" in each.annotation} == set(elements)


def test_the_other_annotations_exist():
    for name in (each.annotation[1:] for each in ALL.values() if each.annotation.startswith("@")):
        assert f"public @interface {name} " in text_of(f"{ANNOTATIONS}/{name}.java")


def test_the_table_has_all_options_of_pytest():
    options = {f"--cloudhsm-{name.replace('_', '-')}" for name in OPTIONS}

    assert {name_in(each.pytest) for each in ALL.values() if each.pytest} == options


def test_the_container_has_each_option_with_its_variable():
    options = {name: option for option in aws.params for name in option.opts}

    for each in (each for each in ALL.values() if each.option):
        assert re.search(rf"\b{each.variable}\b", options[name_in(each.option)].help)


def test_init_has_each_option_that_is_not_only_for_the_container():
    options = {name for option in init.params for name in option.opts}
    missing = [name for name, each in ALL.items() if each.option and name_in(each.option) not in options]

    assert missing == [name for name in ALL if ONLY_CONTAINER in name]
