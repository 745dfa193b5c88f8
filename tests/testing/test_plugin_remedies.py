"""Each remedy that pytest prints works with pytest."""

import re

import pytest

from bridge.engine.findings.rules.table import FINDINGS
from bridge.testing.plugin.remedies import for_pytest
from testing.pytest_runs import run

TESTS = """
import pytest
from jpype import JClass

from bridge.engine import Attribute, MechanismType


def test_without_jvm(cloudhsm):
    JClass("java.lang.String")


def test_missing_class(cloudhsm_provider):
    JClass("com.example.Missing")


def test_missing_import(cloudhsm_provider):
    import jpype.imports
    from com.example import Missing


def test_remedy_for_refusal(cloudhsm_provider):
    with pytest.raises(Exception):
        JClass("java.security.Signature").getInstance("SHA256withECDSAinP1363Format", cloudhsm_provider)


def test_remedy_for_switch(cloudhsm):
    cloudhsm.fault(slow=2)
    template = {Attribute.VALUE_LEN: 32, Attribute.EXTRACTABLE: True}
    cloudhsm.session.export(cloudhsm.session.generate_key(MechanismType.AES_KEY_GEN, template))
"""


@pytest.mark.programs
def test_the_printed_remedies_work(machine, tmp_path):
    machine.environment["HSMBRIDGE_REPORT_VERBOSE"] = "true"  # for the advice on the rate
    output = run(machine, tmp_path, TESTS)

    assert output.count("give the test the fixture cloudhsm_provider") == 1
    assert output.count("--cloudhsm-classpath=PATH") == 2

    (line,) = re.findall("add `(.*)` to the file of `--cloudhsm-properties`", output)
    (expect,) = re.findall('If you expect this error, add `(.*)="ecdsa-p1363=REASON"`', output)
    (rate,) = re.findall(r"requests per second \((.*)\)", output)
    (tmp_path / "file").write_text(line)
    options = ["--cloudhsm-properties=file", f"{expect}=ecdsa-p1363=A probe", f"{rate}=5"]

    assert " 2 passed, 3 deselected" in run(machine, tmp_path, TESTS, "-k", "remedy_for", *options)


def test_no_finding_advises_an_option_that_pytest_spells_otherwise():
    of_command = re.compile(r"hsmbridge (report|fault)|[ `]--(expect|accept|rate|mode|hsm-type|hsms|twin|as-aws)\b")

    assert [name for name, rule in FINDINGS.items() if of_command.search(for_pytest(rule.remedy))] == []
