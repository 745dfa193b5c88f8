import shutil
from pathlib import Path

import pytest


@pytest.fixture
def save(tmp_path, monkeypatch):
    """Saves hsmbridge.properties among the resources of a project, which is the working directory."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "resources").mkdir()

    def save_file(text: str, encoding: str = "utf-8") -> Path:
        file = tmp_path / "resources" / "hsmbridge.properties"
        file.write_bytes(text.encode(encoding))
        return file

    return save_file


@pytest.fixture
def beside(stock, save):
    """The files of :mod:`support.cli.stock` lie beside hsmbridge.properties."""
    shutil.copytree(stock, "resources", dirs_exist_ok=True)
