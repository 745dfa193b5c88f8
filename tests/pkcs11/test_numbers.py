"""The numbers in our headers, and other vendor numbers from a header in the home."""

import json
import re
import subprocess
import sys
from enum import EnumType
from pathlib import Path

import pytest

from bridge.pkcs11 import build, constants
from bridge.pkcs11.vendor_numbers import FILE, numbers_in
from support.pkcs11.module import PROGRAMS

# Numbers that AWS's header might have; those of ML-DSA are in another order.
OTHERS = {
    "CKA_CLOUDHSM_PARAMETER_SET": "(CKA_VENDOR_DEFINED + 0x123UL)",
    **{
        f"CKP_CLOUDHSM_ML_DSA_{name}": f"0x0000000{place}UL  /* another */"
        for place, name in enumerate((87, 65, 44), 5)
    },
    "CKD_CLOUDHSM_X963_SHA256_KDF": "(CKD_VENDOR_DEFINED | 77)",
    "CK_SP800_108_BYTE_ARRAY": "0x4UL",
    "CK_SP800_108_ITERATION_VARIABLE": "0x1UL",
}

# It runs in another process, because that package has the same name as these tests.
PYTHON_PKCS11 = """
import json, pkcs11
kinds = {"CKA": pkcs11.Attribute, "CKK": pkcs11.KeyType, "CKM": pkcs11.Mechanism, "CKO": pkcs11.ObjectClass}
members = {kind: kinds[kind].__members__.items() for kind in kinds}
print(json.dumps({f"{kind}_{name.lstrip('_')}": number for kind in kinds for name, number in members[kind]}))
"""


def test_numbers_are_those_of_another_binding():
    text = "".join(header.read_text() for header in build.HEADERS.glob("pkcs11_*.h"))
    ours = {name: int(number, 16) for name, number in re.findall(r"#define (CK\w+) (0x\w+)UL", text)}
    theirs = json.loads(subprocess.run([sys.executable, "-c", PYTHON_PKCS11], capture_output=True, check=True).stdout)
    both = ours.keys() & theirs.keys()
    assert len(both) > 400
    assert not {name for name in both if ours[name] != theirs[name]}


def python_constants() -> dict[str, int]:
    """Return the numbers of bridge.pkcs11.constants by their names in C."""
    found = {}
    for name, value in vars(constants).items():
        if isinstance(value, EnumType):
            prefix = "SP800_108" if value is constants.KdfData else name[:3].upper()
            found |= {f"{prefix}_{member}": number for member, number in value.__members__.items()}
        elif isinstance(value, bytes):
            found[name] = int.from_bytes(value)
        elif isinstance(value, int):
            found[name] = value
    found["CKM_VENDOR_DEFINED"] = found.pop("VENDOR_DEFINED")
    return found


def test_python_has_the_names_and_numbers_of_the_headers(module, tmp_path):
    numbers = python_constants()
    assert len(numbers) > 100

    # Our headers lack these mechanisms of PKCS#11 3.
    newer = {"CKM_AES_KEY_WRAP_KWP", "CKM_AES_KEY_WRAP_PKCS7", "CKM_ML_DSA", "CKM_ML_DSA_KEY_PAIR_GEN"}
    lines = ["#include <cryptoki.h>", f"#include <{FILE}>"]
    lines += [f'_Static_assert({name} == {numbers[name]}UL, "{name}");' for name in sorted(numbers.keys() - newer)]
    source = tmp_path / "constants.c"
    source.write_text("\n".join(lines))

    command = [*build.compiler(), "-std=c11", "-fsyntax-only", f"-I{build.HEADERS}", source]
    compiled = subprocess.run(command, capture_output=True, text=True, check=False)
    assert compiled.returncode == 0, compiled.stderr


def header(folder: Path) -> Path:
    """Write our header with those numbers."""
    text = (
        (build.HEADERS / FILE).read_text().replace("#endif\n", "#endif\n#define CKD_VENDOR_DEFINED 0x80000000UL\n", 1)
    )
    for name, number in OTHERS.items():
        text, count = re.subn(rf"(#define {name}) .*", rf"\1 {number}", text)
        assert count == 1, name
    file = folder / FILE
    file.write_text(text)
    return file


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-be", "utf-32"])
def test_a_header_may_be_in_any_encoding(tmp_path, encoding):
    file = header(tmp_path)
    file.write_bytes(file.read_text().replace("\n", "\r\n").encode(encoding))
    assert numbers_in(tmp_path).sets == {7: 1, 6: 2, 5: 3}


def test_a_header_in_the_home_sets_the_numbers(module, tmp_path, request):
    request.addfinalizer(header(module.daemon.home).unlink)
    home = module.daemon.home
    numbers = numbers_in(home)
    assert numbers.attributes == {0x8000_0123: 0x8000_061D}
    assert numbers.sets == {7: 1, 6: 2, 5: 3}
    assert numbers.kdfs[0x8000_004D] == 0x8000_0006
    assert numbers.inputs == {1: 4, 4: 8, 7: 7}
    folders = (f"-I{home}", f"-I{build.HEADERS}")
    for topic in ("keys", "vendor"):
        program = tmp_path / topic
        source = PROGRAMS / f"{topic}.c"
        subprocess.run([*build.compiler(), build.STANDARD, *folders, source, "-o", program, "-ldl"], check=True)
        assert module.run(*module.arguments(program)) == ""
