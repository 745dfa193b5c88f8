"""The build's steps and checks for Windows alone. tests/soak/test_wine.py runs that runtime."""

import importlib.resources
import struct
import subprocess
import sys
from pathlib import Path

import pytest

from runtime_builder.contents import BuildError, Tools, regular_files
from runtime_builder.libraries import check_binaries, keep_needed_libraries
from runtime_builder.platforms import BY_CLASSIFIER
from runtime_builder.trimming import trim_pywin32

WINDOWS = BY_CLASSIFIER["windows-x86_64"]
TOOLS = Tools(Path(sys.executable), Path("objdump"), Path("strip"))

# distlib has real programs for Windows. They import KERNEL32.dll and SHLWAPI.dll.
SAMPLES = importlib.resources.files("distlib")


def binary(file: Path, imports: str = "USER32.dll", sample: str = "t64.exe") -> Path:
    """Write a binary that imports KERNEL32.dll and one other library, whose name has at most 11 characters."""
    content = (SAMPLES / sample).read_bytes()
    assert content.count(b"SHLWAPI.dll") == 1

    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content.replace(b"SHLWAPI.dll", imports.encode().ljust(11, b"\0")))
    return file


def optional_header_of(content: bytes) -> int:
    return content.index(b"PE\0\0") + 24


def names_in(folder: Path) -> list[str]:
    return [file.relative_to(folder).as_posix() for file in regular_files(folder)]


def test_a_library_must_be_part_of_windows_or_beside_python(tmp_path):
    binary(tmp_path / "DLLs/_ssl.pyd", imports="LibSSL.DLL")
    binary(tmp_path / "Lib/libssl.dll")
    with pytest.raises(BuildError, match=r"more than win 10\.0:\n  DLLs/_ssl\.pyd needs libssl\.dll$"):
        check_binaries(tmp_path, WINDOWS, TOOLS)

    binary(tmp_path / "libssl.dll")
    check_binaries(tmp_path, WINDOWS, TOOLS)


def test_a_library_that_is_loaded_at_its_first_use_counts_too(tmp_path):
    file = binary(tmp_path / "python.exe")
    content = bytearray(file.read_bytes())
    # The headers end with zeros, which leave room for a table of one row, a name, and a list of one function.
    table, name, functions = 0x380, 0x3C0, 0x3D0
    struct.pack_into("<I", content, optional_header_of(content) + 112 + 8 * 13, table)
    struct.pack_into("<5I", content, table, 1, name, 0, functions, functions)
    struct.pack_into("<Q", content, functions, 1 << 63 | 1)  # the function with the ordinal 1
    struct.pack_into("8s", content, name, b"late.dll")
    file.write_bytes(content)

    with pytest.raises(BuildError, match=r"python\.exe needs late\.dll"):
        check_binaries(tmp_path, WINDOWS, TOOLS)


def test_a_binary_for_a_newer_windows_is_refused(tmp_path):
    file = binary(tmp_path / "python.exe")
    content = bytearray(file.read_bytes())
    struct.pack_into("<HH", content, optional_header_of(content) + 48, 11, 0)
    file.write_bytes(content)

    with pytest.raises(BuildError, match=r"python\.exe needs Windows 11\.0"):
        check_binaries(tmp_path, WINDOWS, TOOLS)


@pytest.mark.parametrize("sample", ["t32.exe", "t64-arm.exe"])
def test_a_binary_for_another_processor_is_refused(tmp_path, sample):
    binary(tmp_path / "python.exe", sample=sample)

    with pytest.raises(BuildError, match=r"python\.exe has no code for x86-64"):
        check_binaries(tmp_path, WINDOWS, TOOLS)


def test_only_libraries_in_use_stay(tmp_path):
    binary(tmp_path / "python.exe", imports="Direct.dll")
    binary(tmp_path / "direct.dll", imports="further.dll")
    binary(tmp_path / "further.dll")
    binary(tmp_path / "unused.dll", imports="lonely.dll")
    binary(tmp_path / "lonely.dll")

    keep_needed_libraries(tmp_path, WINDOWS, TOOLS)

    assert names_in(tmp_path) == ["direct.dll", "further.dll", "python.exe"]


def test_of_pywin32_only_the_modules_stay_that_the_system_package_imports(tmp_path):
    kept = ["win32/lib/pywintypes.py", "win32/lib/winerror.py", "win32/win32job.pyd"]
    unused = ["win32/Demos/print.py", "win32/lib/sspi.py", "win32/win32gui.pyd", "win32com/client.py"]
    for name in ["bridge/system/jobs.py", *kept, *unused]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / "bridge/system/jobs.py").write_text("from winerror import S_OK\ndef start():\n    import win32job\n")

    trim_pywin32(tmp_path)

    assert names_in(tmp_path) == ["bridge/system/jobs.py", *kept]


def test_a_child_gets_the_options_with_which_java_starts_the_runtime():
    code = "from bridge.runtime import own_command; print(*own_command()[1:])"

    printed = subprocess.check_output([sys.executable, "-I", "-X", "utf8", "-c", code], text=True)

    assert printed == "-I -X utf8=1 -m bridge.cli\n"
