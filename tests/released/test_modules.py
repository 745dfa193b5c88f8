"""The PKCS#11 modules of earlier versions work with a daemon of this version; the archives hold their sources."""

import subprocess
from collections.abc import Iterator
from ctypes import addressof, create_string_buffer
from pathlib import Path

import pytest

from bridge.engine.findings.observations import Observation
from bridge.pkcs11 import build
from bridge.store.home.stored_counts import read_uses
from support.archives import unpack
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import PROGRAMS, Module
from support.server.daemon import running

pytestmark = pytest.mark.programs

CC = (*(build.compiler() or ["cc"]), "-std=c11", "-pthread", f"-I{build.HEADERS}")


@pytest.fixture(scope="module", params=["0.1.0", "0.2.0"])
def module(
    request: pytest.FixtureRequest, pristine_home: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Module]:
    folder = tmp_path_factory.mktemp(request.param)
    unpack(Path(__file__).with_name(f"module-{request.param}.tar.gz"), folder)
    options = ("-fPIC", "-fvisibility=hidden", "-D_DEFAULT_SOURCE", "-shared", "-o", folder / "module.so")
    subprocess.run([*CC, *options, *folder.glob("*.c")], check=True)
    with running(pristine_home) as daemon:
        yield Module(folder / "module.so", daemon)


@pytest.mark.parametrize("topic", ["digests", "threads"])
def test_c_program_works(module, tmp_path, topic):
    subprocess.run([*CC, PROGRAMS / f"{topic}.c", "-o", tmp_path / topic, "-ldl"], check=True)
    assert module.run(*module.arguments(tmp_path / topic)) == ""
    assert Observation("older-client", "hsmbridge-pkcs11", "a PKCS#11 call") in read_uses(module.daemon.home)


def test_token_info_equals_the_current_modules(module, tmp_path, monkeypatch):
    for name, value in module.environment.items():
        monkeypatch.setenv(name, value)
    infos = []
    for path in (module.path, build.build()):
        program = Program(path, tmp_path)
        info = create_string_buffer(256)
        program._call("C_GetTokenInfo", program.slot, addressof(info))
        program.close()
        infos.append(info.raw)
    assert infos[0].startswith(b"hsm1 ")
    assert infos[0] == infos[1]
