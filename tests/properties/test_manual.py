"""The manual's page of settings has all of them, the names in it exist, and its examples do what it says."""

import re
from pathlib import Path

import pytest
from cryptography import x509

from bridge.cli.commands.aws.command import aws
from bridge.cli.commands.init import init
from bridge.engine import Attribute
from bridge.engine.limits import MAX_HSMS
from bridge.properties.reading import read_properties
from bridge.properties.settings import NO_PROPERTIES, SETTINGS
from bridge.testing.fixture_options import OPTIONS
from bridge.testing.hsm import TemporaryHsm
from bridge.twin.plan import plan_of
from properties.clusters import certificates_of, keys_of, list_pairs, meaning
from support.docs.pages import block, prose_of, text_of

PAGE = "docs/reference/settings.md"
ANNOTATIONS = "java/junit/src/main/java/io/hsmbridge/junit"
KEYS = {each.key for each in SETTINGS.values()}


def section(heading: str) -> str:
    """Return the text from a heading up to the next heading of any level."""
    return prose_of(PAGE).split(f"# {heading}\n")[1].split("\n#")[0]


def entries(text: str, *header: str) -> list[list[str]]:
    """Return the cells of all tables that have this header."""
    tables = re.findall(rf"(?m)^\| {re.escape(' | '.join(header))} \|\n.*\n((?:\|.*\n)+)", text)
    return [[cell.strip() for cell in line.split("|")[1:-1]] for table in tables for line in table.splitlines()]


def name_in(example: str) -> str:
    return re.split("[ =]", example.strip("`"))[0]


def lines() -> dict[str, list[str]]:
    """Return the meaning and the default of each line of the file."""
    return {name_in(line): others for line, *others in entries(prose_of(PAGE), "line", "meaning", "default")}


def container_options() -> list[list[str]]:
    return entries(section("In the container and `init`"), "option", "variable", "meaning")


def test_the_tables_have_all_keys_of_the_file():
    assert lines().keys() == KEYS


def test_the_defaults_are_those_of_the_code():
    plan = plan_of()
    defaults = {key: default for key, (_, default) in lines().items()}

    assert defaults["hsm-type"] == f"`{plan.hsm_type}`"
    assert defaults["mode"].startswith(f"`{plan.mode}`")
    assert defaults["fail-on"] == f"`{NO_PROPERTIES.fail_on}`"


def test_the_largest_number_of_hsms_is_that_of_the_code():
    text, _ = lines()["hsms"]

    assert text.endswith(f"1 to {MAX_HSMS}")


def test_the_list_has_all_keys_that_ask_for_files():
    items = re.findall(r"(?m)^- .*", section("When the files are written"))
    wanted = {each.key.partition(".")[0] for each in SETTINGS.values() if each.needs_files}

    assert set(re.findall("`(.*?)`", "".join(items))) == wanted


def test_options_override_keys_of_the_file():
    overridden = set(re.findall(r"\| overrides `(.*?)`", prose_of(PAGE)))

    assert overridden != set()
    assert overridden <= KEYS


def test_the_table_has_all_elements_of_the_annotation():
    elements = re.findall(r"(\w+)\(\) default ", text_of(f"{ANNOTATIONS}/CloudHsmTest.java"))
    listed = entries(section("In JUnit"), "element", "meaning")

    assert {name_in(element) for element, _ in listed} == set(elements)


def test_the_annotations_exist():
    names = set(re.findall(r"`@(\w+)", section("In JUnit")))

    assert names == {"CloudHsmTest", "AcceptFinding", "ExpectFinding"}
    for name in names:
        assert f"public @interface {name} " in text_of(f"{ANNOTATIONS}/{name}.java")


def test_the_table_has_all_options_of_pytest():
    options = {f"--cloudhsm-{name.replace('_', '-')}" for name in OPTIONS}
    listed = entries(section("In pytest"), "option", "meaning")

    assert {name_in(option) for option, _ in listed} == options


def test_the_container_has_each_option_with_its_variable():
    options = {name: option for option in aws.params for name in option.opts}

    assert container_options() != []
    for option, variable, _ in container_options():
        assert re.search(rf"\b{variable.strip('`').removesuffix('=false')}\b", options[name_in(option)].help)


def test_init_has_each_option_that_is_not_only_for_the_container():
    options = {name for option in init.params for name in option.opts}
    missing = [option for option, _, _ in container_options() if name_in(option) not in options]

    assert missing == [option for option, _, text in container_options() if "container only" in text]


def test_the_example_file_gives_its_users_their_keys(save):
    with TemporaryHsm(properties=save(block("whole-settings-file").text)) as hsm:
        keys = keys_of(hsm)

        assert (hsm.user, hsm.password) == ("orders", "test-password")
        assert {label: key.owner for label, key in keys.items()} == dict.fromkeys(
            ("receipts", "receipts:Public", "data"), "orders"
        )
        assert keys["data"].shared_with == {"batch"}
        assert Attribute.EXTRACTABLE not in keys["data"].allowed
        assert hsm.twin_summary == ""


def test_the_example_gives_each_pair_of_a_twin_a_certificate(save):
    list_pairs(receipts=None, other=None)

    with TemporaryHsm(properties=save(block("new-certificates").text)) as hsm:
        certificates = certificates_of(hsm)

        assert b"Receipts" in certificates["receipts"].value
        assert "other" in certificates


@pytest.mark.parametrize(
    ("line", "path"),
    [('keystore = "build #2/keys.p12"', "build #2/keys.p12"), (r"keystore = target\keys.p12", "target/keys.p12")],
)
def test_the_examples_of_paths(save, line, path):
    assert f"`{line}`" in section("The format of the file")
    assert read_properties(save(line)).keystore.path == Path(path).absolute()


def test_the_example_of_a_label_with_a_colon_and_a_space(save):
    line = "key.Orders:Signing key = rsa 2048"

    assert f"`{line}`" in section("The format of the file")
    assert list(read_properties(save(line)).keys) == ["Orders:Signing key"]


def test_a_subject_without_quotes_ends_before_the_next_option(save):
    options = "subject=CN=Issuing CA, O=Example purpose=ca"
    assert f"`{options}`" in section("Certificates")

    with TemporaryHsm(properties=save(f"key.issuing = ec secp256r1 {options}")) as hsm:
        certificate = x509.load_der_x509_certificate(certificates_of(hsm)["issuing"].value)

    assert certificate.subject.rfc4514_string() == "CN=Issuing CA,O=Example"
    assert certificate.extensions.get_extension_for_class(x509.BasicConstraints).value.ca


def test_a_pair_of_a_twin_has_no_certificate_without_a_line(save):
    list_pairs(receipts=None)

    with TemporaryHsm(properties=save("twin = keys.json\nkey.declared = ec secp256r1")) as hsm:
        certificates = certificates_of(hsm)

    assert "declared" in certificates
    assert "receipts" not in certificates


def test_each_ambiguous_line_has_two_spellings_that_differ(save):
    table = entries(section("A line that can mean two things"), "refused", "write", "or, for the other meaning")

    assert table != []
    for cells in table:
        refused, likelier, other = (read_properties(save(cell.strip("`"))) for cell in cells)
        assert (len(refused.ambiguous), len(likelier.ambiguous), len(other.ambiguous)) == (1, 0, 0)
        assert meaning(other) != meaning(likelier)
        assert meaning(other) == meaning(refused)


def test_the_example_of_a_password(save):
    line = r"user.orders = pass\\word1"

    assert f"`{line}`" in section("The format of the file")
    assert read_properties(save(line)).users == {"orders": r"pass\word1"}
