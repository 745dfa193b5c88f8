"""The tools of each JDK, and a CA."""

from __future__ import annotations

from pathlib import Path

import pytest

from bridge.cli.session.login_file import write_login
from bridge.jvm import find_jdk
from bridge.jvm.jdk import release
from support.cli.command import ADMIN, ALICE
from support.jdk_choice import jdks
from support.jvm.authority import Authority, new_authority
from support.jvm.runner import SOURCES
from support.jvm.tools import STOREPASS, Tools, tools_in
from support.short_lived import compile_java_once


@pytest.fixture
def tools(home: Path, tmp_path: Path) -> Tools:
    """The tools of the default JDK, with alice's login."""
    return tools_in(find_jdk(), home, tmp_path)


@pytest.fixture(params=jdks(), ids=lambda home: f"jdk{release(home)}")
def any_tools(request: pytest.FixtureRequest, home: Path, tmp_path: Path) -> Tools:
    return tools_in(request.param, home, tmp_path)


@pytest.fixture(scope="session")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return new_authority(tmp_path_factory.mktemp("authority"), STOREPASS)


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(SOURCES, tmp_path_factory)


@pytest.fixture
def kept(tools: Tools, home: Path) -> Tools:
    """The tools in a terminal without variables, for a home that keeps alice's login."""
    write_login(home / "env.sh", ALICE | ADMIN, {"HSMBRIDGE_KEYSTORE_PASSWORD": STOREPASS})
    return tools.changed(HSM_USER=None, HSM_PASSWORD=None)
