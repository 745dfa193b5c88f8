from pathlib import Path

import pytest

from support.jvm.runtime import compile_programs


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_programs(tmp_path_factory.mktemp("classes"))
