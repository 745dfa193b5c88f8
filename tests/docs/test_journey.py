"""Somebody who goes from page to page in one terminal, and comes back the next day."""

import re
from textwrap import dedent

import pytest

from bridge.jvm import start
from support.docs.pages import PAGES
from support.docs.reader import GO_ON, reader
from support.docs.steps import FIRST_STEPS, Step, needed_by, steps
from support.examples.findings import objections
from support.needs import needs

pytestmark = pytest.mark.programs

# The first steps name no key size, so keytool chooses: 2048 bits in JDK 17, and 3072 in JDK 21.
SIGNATURE = r"(?m)^(?:[0-9a-f]{512}|[0-9a-f]{768})$"
SHARING_A_HOME = [
    page
    for page in PAGES
    if re.match("docs/(java|testing|operating|clients)/", page) and any(step.creates_the_hsm for step in steps(page))
]


def with_an_hsm(page: str) -> list[Step]:
    """Return the steps of a page for a reader who has an HSM already."""
    return [step for step in steps(page) if not step.creates_the_hsm]


def test_nothing_is_lost_from_page_to_page_or_overnight():
    create = FIRST_STEPS[0].script
    program = FIRST_STEPS[-1].script
    start_kms, *use_kms = steps("docs/operating/kms.md")

    with reader() as newcomer:
        said = newcomer.types(
            *FIRST_STEPS,
            *with_an_hsm("docs/operating/aws-api.md"),
            # The page says that Java programs follow this switch too.
            'hsmbridge configure --cluster-id "$CLUSTER" --hsm-ca-cert customerCA.crt',
            "hsmbridge key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537"
            " --public-label signer-public --private-label signer --private-attributes sign=true",
            program,
            'hsmbridge configure remove-cluster --cluster-id "$CLUSTER"',
            "hsmbridge aws --stop",
            "hsmbridge serve --stop",
            start_kms,
            *use_kms,
            "hsmbridge aws --stop",
        )
        in_the_new_cluster = re.findall(SIGNATURE, said)[-1]
        assert "any-subnet" not in newcomer.types("hsmbridge report --json")
        assert objections(newcomer.folder / "home" / "hsmbridge-kms") == {}

        create_again = f"{create.rstrip()} 2>&1 || true"
        (go_on,) = re.findall(r"To go on with that, type `([^`]+)`", newcomer.types(create_again))
        said = newcomer.types(
            create_again,
            go_on,
            program,
            'eval "$(hsmbridge aws)"',
            # The AWS CLI retries after a fault.
            "hsmbridge aws fault cloudhsmv2 describe-clusters CloudHsmInternalFailureException",
            "aws cloudhsmv2 describe-clusters --query 'Clusters[].State' --output text",
            start_kms,
            "aws kms describe-custom-key-stores --query 'CustomKeyStores[].ConnectionState' --output text",
            "for key in $(aws kms list-keys --query 'Keys[].KeyId' --output text); do",
            '    aws kms encrypt --key-id "$key" --plaintext aGVsbG8= --query EncryptionAlgorithm --output text',
            "done",
        )

    (in_the_first_cluster,) = re.findall(SIGNATURE, said)
    assert in_the_first_cluster != in_the_new_cluster
    assert said.splitlines()[-4:] == ["ACTIVE\tACTIVE", "CONNECTED", "SYMMETRIC_DEFAULT", "SYMMETRIC_DEFAULT"]


@pytest.mark.soak
@pytest.mark.timeout(1800)
@needs(*needed_by(step for page in SHARING_A_HOME for step in steps(page)))
def test_the_guides_work_one_after_the_other_in_one_home():
    with reader() as newcomer:
        before = newcomer.types(*FIRST_STEPS)
        for page in SHARING_A_HOME:
            # Lists of keys and users are longer than the page shows, so only the exit codes count.
            newcomer.types(*(step.script for step in with_an_hsm(page)))
        after = newcomer.types(GO_ON, FIRST_STEPS[-1])

    assert re.findall(SIGNATURE, before) == [after.strip()]


def test_the_example_of_start_lists_the_key_of_the_first_steps():
    example = dedent(start.__doc__.partition("Example:")[2].partition("Args:")[0])
    with reader() as newcomer:
        (newcomer.folder / "aliases.py").write_text(example)
        said = newcomer.types(*FIRST_STEPS[:2], GO_ON, "python aliases.py")

    assert said == "['signer']\n"
