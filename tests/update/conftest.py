import pytest

from update.laptop import Laptop


@pytest.fixture
def laptop(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Laptop(tmp_path / "home")
