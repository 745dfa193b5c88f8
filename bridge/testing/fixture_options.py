# The options of a test's HSM. Each is also an option, an ini setting and a marker's argument of pytest.

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, TypedDict


class Shape(TypedDict, total=False):
    """The options with their help; :class:`TemporaryHsm` applies them."""

    hsm_type: Annotated[str, "hsm2m.medium or hsm1.medium"]
    mode: Annotated[str, "fips or non-fips"]
    hsms: Annotated[int | str, "how many HSMs a cluster has"]
    twin: Annotated[
        str | Path | Sequence[str | Path], "a file or folder that describes a real cluster; may be repeated"
    ]
    as_aws: Annotated[bool | str, "false: leave the strict mode; limits: apply AWS's limits too"]
    properties: Annotated[str | Path, "a file hsmbridge.properties, which the other options override"]


HELP = {name: hint.__metadata__[0] for name, hint in Shape.__annotations__.items()}

POLICY = ("fail_on", "accept", "expect")
"""The further options, which say what fails a test."""

OPTIONS = {
    **HELP,
    "classpath": "a folder, a jar or FOLDER/* with your classes, for cloudhsm_provider; may be repeated",
    "report": "the file for the report as JSON; by default $HSMBRIDGE_REPORT",
    "rate": "requests per second in production, for the report; by default $HSMBRIDGE_RATE",
    "fail_on": "may-fail, the default: each finding fails its test; fails: only what AWS refuses; never: none",
    "accept": (
        "NAME=REASON: a finding that fails no test, and that the strict mode lets pass; may be repeated. "
        "xfail accepts no finding"
    ),
    "expect": "NAME=REASON: a refusal that fails no test, and still happens; may be repeated",
}
"""All settings of the pytest plugin, with their help."""

INI_TYPES = {"twin": "paths", "classpath": "paths", "accept": "linelist", "expect": "linelist"}

FIXTURES = frozenset({"cloudhsm", "cloudhsm_provider", "aws_endpoint"})
