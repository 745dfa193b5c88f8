"""``docs/kms.md`` says which operations and key specs of KMS there are."""

from __future__ import annotations

import re
from pathlib import Path

from botocore import xform_name

from bridge.aws.kms import Kms
from bridge.aws.kms.key_specs import SPECS
from bridge.aws.service_models import service_model

PAGE = Path(__file__).parents[2] / "docs" / "kms.md"


def test_all_operations_are_there() -> None:
    assert [name for name in service_model("kms").operation_names if not hasattr(Kms, xform_name(name))] == []


def test_the_page_names_the_specs_that_are_not_there() -> None:
    (names,) = re.findall(r"all key specs but ([^.]+)\.", PAGE.read_text())
    assert set(re.findall(r"`([^`]+)`", names)) == set(service_model("kms").shape_for("KeySpec").enum) - SPECS.keys()
