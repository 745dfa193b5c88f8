"""Many tests load a PKCS#11 library, with as few open files as macOS allows."""

import os
import resource
from pathlib import Path

import pkcs11
import pytest

TESTS = 1000
USED = {}

resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))


def with_children(process):
    folder = Path(f"/proc/{process}")
    children = " ".join(file.read_text() for file in folder.glob("task/*/children")).split()
    return [folder, *(each for child in children for each in with_children(child))]


@pytest.mark.parametrize("turn", range(TESTS))
def test_loads_the_library(cloudhsm, turn):
    token = pkcs11.lib(str(cloudhsm.pkcs11_library)).get_token()
    session = token.open(rw=True, user_pin=f"{cloudhsm.user}:{cloudhsm.password}")
    session.generate_key(pkcs11.KeyType.AES, 256, label="new")
    assert len(list(session.get_objects())) == 1
    if turn % 3:  # the others leave their session open
        session.close()

    if turn in (TESTS // 2, TESTS - 1):
        processes = with_children(os.getpid())
        files = sum(len(list(each.glob("fd/*"))) for each in processes)
        USED[turn] = files, sum(int((each / "statm").read_text().split()[1]) for each in processes)


def test_the_second_half_has_taken_no_more():
    (files, memory), (last_files, last_memory) = USED.values()
    assert last_files <= files + 8
    assert last_memory < 1.05 * memory
