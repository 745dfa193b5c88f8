"""A rule for calls that ruff cannot check: the methods of ``Path`` that take any error for a missing file."""

import re

from support.paths import ROOT

_RUN_ALONE = ("bridge/jvm/jdk.py", "bridge/pkcs11/build.py")
"""The build loads these before hsmbridge is installed."""


def test_hsmbridge_asks_about_paths_through_path_checks():
    sources = {file.relative_to(ROOT).as_posix(): file.read_text("utf-8") for file in ROOT.glob("bridge/**/*.py")}

    asking_path = {name for name, text in sources.items() if re.search(r"\.(exists|is_file|is_dir)(\(\)|, )", text)}

    assert asking_path == set(_RUN_ALONE)
