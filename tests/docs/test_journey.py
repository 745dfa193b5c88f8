"""Somebody who goes from page to page in one terminal, and comes back the next day."""

import re

import pytest

from support.docs.reader import reader
from support.docs.steps import FIRST_STEPS, needed_by, steps

pytestmark = pytest.mark.programs

JOURNEY = ("docs/operating/aws-api.md", "docs/operating/clusters.md", "docs/operating/kms.md", "docs/clients/pkcs11.md")


def test_nothing_is_lost_from_page_to_page_or_overnight():
    create = FIRST_STEPS[0].script
    program = FIRST_STEPS[-1].script
    with reader() as newcomer:
        newcomer.types(
            *FIRST_STEPS,
            *(step for page in JOURNEY for step in steps(page) if not step.creates_the_hsm and not needed_by([step])),
            "hsmbridge aws --stop",
            "hsmbridge serve --stop",
        )

        report = newcomer.types("hsmbridge report --json")
        for finding in ("cluster-at-once", "hsm-at-once", "connect-at-once", "users-while-hsm-starts", "any-subnet"):
            assert finding not in report

        create_again = f"{create.rstrip()} 2>&1 || true"
        (go_on,) = re.findall(r"To go on with that, type `([^`]+)`", newcomer.types(create_again))
        said = newcomer.types(
            create_again,
            go_on,
            program,
            'eval "$(hsmbridge aws)"',
            "aws cloudhsmv2 describe-clusters --query 'Clusters[].State' --output text",
            "aws kms describe-custom-key-stores --query 'CustomKeyStores[].ConnectionState' --output text",
            "for key in $(aws kms list-keys --query 'Keys[].KeyId' --output text); do",
            '    aws kms encrypt --key-id "$key" --plaintext aGVsbG8= --query EncryptionAlgorithm --output text',
            "done",
        )
        assert re.search(r"^[0-9a-f]{512}\nACTIVE\tACTIVE\nCONNECTED\n(SYMMETRIC_DEFAULT\n){2}$", said, re.MULTILINE)
