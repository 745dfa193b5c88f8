"""The image, which is built once for all tests."""

import pytest

from soak.containers import built


@pytest.fixture(scope="session")
def image(tmp_path_factory: pytest.TempPathFactory) -> str:
    return built(tmp_path_factory.mktemp("image"))
