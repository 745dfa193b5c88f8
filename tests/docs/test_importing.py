"""The steps of docs/java/import.md for a real cluster, as they are typed in production."""

import pytest

from support.docs.reader import reader
from support.docs.steps import steps

pytestmark = pytest.mark.programs

AS_IN_PRODUCTION = """\
export HSMBRIDGE_ADMIN_PASSWORD=admin-password HSM_USER=owner HSM_PASSWORD=owner-password
hsmbridge aws --ready --mode FIPS --as-aws
hsmbridge install-client --prefix ~/client --configure
export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="$HSM_USER:$HSM_PASSWORD"
hsmbridge() { ~/client/bin/cloudhsm-cli "$@"; }
"""


def test_cloudhsm_cli_unwraps_the_key_in_a_strict_fips_cluster():
    section = [step for step in steps("docs/java/import.md") if step.block.heading.endswith("into a real cluster")]
    assert section != []

    with reader() as follower:
        follower.types(AS_IN_PRODUCTION, "openssl genrsa -out legacy.key 2048", *section)
        report = follower.types("hsmbridge report --check", "hsmbridge aws --stop")

    assert "Nothing was used that AWS is known to refuse." in report
    assert "in FIPS mode" in report
