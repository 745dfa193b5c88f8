"""Programs import the arguments of a session's operations from where the released versions had them."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.programs


@pytest.mark.parametrize(
    ("released", "today", "name"),
    [
        ("attributes", "keys.attributes", "Attribute"),
        ("curves", "keys.curves", "curve_named"),
        ("hsm_types_and_modes", "model.profiles", "Mode"),
        ("objects", "model.objects", "Certificate"),
        ("parameters", "mechanisms.parameters", "Gcm"),
        ("quorum", "model.quorum", "Approval"),
        ("settings", "model.settings", "MtlsEnforcement"),
        ("users", "model.users", "Role"),
    ],
)
def test_released_path_works_as_the_first_import_of_a_program(released, today, name):
    program = f"""
from bridge.engine.{released} import {name}
import bridge.engine.{released}
import bridge.engine.{today}

assert {name} is bridge.engine.{released}.{name}
assert {name} is bridge.engine.{today}.{name}
"""
    ran = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
