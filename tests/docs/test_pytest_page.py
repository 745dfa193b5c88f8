"""The example of docs/reference/pytest.md, which needs python-pkcs11."""

import subprocess
import sys

import pytest

from support.docs.pages import block

pytestmark = pytest.mark.programs


def test_a_session_that_a_module_opens_reaches_the_hsm_of_each_test(tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(block("kept-library-file").text)
    (tmp_path / "test_invoices.py").write_text(block("kept-library-test").text)
    command = block("kept-library-run").text.split()

    ran = subprocess.run([sys.executable, "-m", *command], cwd=tmp_path, capture_output=True, text=True)

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "2 passed" in ran.stdout
