"""A stand-in for the jar of client SDK 3, which is in no public repository."""

import shutil
from pathlib import Path

import pytest

from support.once import make_once
from support.short_lived import compile_java

NAME = "cloudhsm-3.4.4.jar"

MARK = "connected"
"""The file that the stand-in creates in the working directory, where the real provider would connect to a cluster."""

_PROVIDER = f"""
package com.cavium.provider;

public class CaviumProvider extends java.security.Provider {{
  private static final long serialVersionUID = 1;

  public CaviumProvider() throws java.io.IOException {{
    super("Cavium", "3", "A stand-in");
    new java.io.File("{MARK}").createNewFile();
  }}
}}
"""


def sdk3_jar(factory: pytest.TempPathFactory) -> Path:
    """Return the jar, which is made once for a run."""

    def make(folder: Path) -> None:
        source = folder / "CaviumProvider.java"
        source.write_text(_PROVIDER)
        classes = compile_java([source], folder / "classes")
        Path(shutil.make_archive(str(classes), "zip", classes)).rename(folder / NAME)

    return make_once(factory, "sdk3", make) / NAME
