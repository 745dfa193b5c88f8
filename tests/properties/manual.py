"""The manual's table of settings. ``python -m properties.manual`` prints it, with ``PYTHONPATH=tests``."""

from typing import NamedTuple

from bridge.properties.settings import SETTINGS


class Spellings(NamedTuple):
    """A setting outside the file. ``option`` is for the container and ``init``, and ``variable`` for the container."""

    annotation: str = ""
    pytest: str = ""
    option: str = ""
    variable: str = ""


ONLY_CONTAINER = "container only"

BY_KEY = {
    "hsm-type": Spellings(
        'hsmType = "hsm2m.medium"', "--cloudhsm-hsm-type=hsm2m.medium", "--hsm-type hsm2m.medium", "HSMBRIDGE_HSM_TYPE"
    ),
    "mode": Spellings('clusterMode = "fips"', "--cloudhsm-mode=fips", "--mode fips", "HSMBRIDGE_MODE"),
    "hsms": Spellings("hsms = 3", "--cloudhsm-hsms=3", "--hsms 3", "HSMBRIDGE_HSMS"),
    "twin": Spellings('twin = "production"', "--cloudhsm-twin=production", "--twin production", "HSMBRIDGE_TWIN"),
    "configure-jce": Spellings('configureJce = "…"'),
    "accept.NAME": Spellings("@AcceptFinding", "--cloudhsm-accept=NAME=REASON"),
    "expect.NAME": Spellings("@ExpectFinding", "--cloudhsm-expect=NAME=REASON"),
    "fail-on": Spellings("failOn = FailOn.FAILS", "--cloudhsm-fail-on=fails"),
}

NOT_IN_THE_FILE = {
    "strict mode: refuse what AWS refuses": Spellings(
        "asAws = true", "--cloudhsm-as-aws=true", "--as-aws", "HSMBRIDGE_AS_AWS=true"
    ),
    "strict mode with [AWS's limits](#awss-limits)": Spellings(
        "awsLimits = true", "--cloudhsm-as-aws=limits", "--aws-limits", "HSMBRIDGE_AS_AWS=limits"
    ),
    "the file to read": Spellings("", "--cloudhsm-properties=FILE", "--properties FILE", "HSMBRIDGE_PROPERTIES"),
    "keep each test's changes": Spellings("rollback = false"),
    "your Java classes": Spellings(pytest="--cloudhsm-classpath=PATH"),
    "production's requests per second, for the report": Spellings(pytest="--cloudhsm-rate=500"),
    "a file for the report": Spellings(pytest="--cloudhsm-report=FILE"),
    f"the cluster's ID; {ONLY_CONTAINER}": Spellings(option="--cluster-id ID", variable="HSMBRIDGE_CLUSTER_ID"),
    f"a test CA for the cluster; {ONLY_CONTAINER}": Spellings(option="--ca-cert FILE", variable="HSMBRIDGE_CA_CERT"),
    f"that CA's key; {ONLY_CONTAINER}": Spellings(option="--ca-key FILE", variable="HSMBRIDGE_CA_KEY"),
}
"""By their meaning."""


def _code(*texts: str) -> str:
    return ", ".join(f"`{text}`" for text in texts if text)


def _row(meaning: str, line: str, other: Spellings) -> str:
    cells = [meaning, line, _code(other.annotation), _code(other.pytest), _code(other.option, other.variable)]
    return "|" + "".join(f" {cell} |" if cell else " |" for cell in cells)


def table() -> str:
    rows = [
        "| setting | `hsmbridge.properties` | `@CloudHsmTest` | pytest | container, `init` |",
        "| --- | --- | --- | --- | --- |",
    ]
    for each in SETTINGS.values():
        line = _code(each.example) + "†" * each.needs_files
        rows.append(_row(each.meaning, line, BY_KEY.get(each.key, Spellings())))

    rows += [_row(meaning, "", other) for meaning, other in NOT_IN_THE_FILE.items()]
    return "\n".join(rows)


if __name__ == "__main__":
    print(table())
