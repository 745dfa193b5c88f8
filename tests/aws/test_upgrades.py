"""pip replaces the package under a server that runs: the server goes on, or says that it must be restarted."""

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import ProxyHandler, build_opener

import pytest

import bridge
from bridge.contract.release import RELEASE
from bridge.upgrades import explain_failure
from support.cli.command import clean_environment, process, run

pytestmark = pytest.mark.programs


class Upgradable:
    """A server that runs from its own copy of the package."""

    def __init__(self, folder: Path) -> None:
        self.home = folder / "home"
        self.package = shutil.copytree(Path(bridge.__file__).parent, folder / "lib/bridge")

        environment = clean_environment(self.home, {"PYTHONPATH": str(self.package.parent)})
        command = [sys.executable, "-m", "bridge.cli", "aws", "--listen", "127.0.0.1:0"]
        subprocess.run(command, env=environment, cwd=self.package.parent, capture_output=True, check=True)
        self.record = self.home / "aws/serve.json"
        self.url = json.loads(self.record.read_text())["url"]

    def get(self, path: str) -> bytes:
        with build_opener(ProxyHandler({})).open(self.url + path) as response:
            return response.read()


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Upgradable]:
    server = Upgradable(tmp_path)
    yield server
    run(server.home, {}, "aws", "--stop")


def test_console_keeps_the_pages_with_which_it_started(server):
    (style,) = server.package.glob("aws/console/files/*.css")
    content = style.read_bytes()

    shutil.rmtree(server.package)

    assert b"<html" in server.get("/console/login")
    assert server.get(f"/console/files/{style.name}") == content


def test_request_that_needs_a_replaced_file_asks_for_a_restart(server):
    shutil.rmtree(server.package)

    with pytest.raises(HTTPError) as failure:
        server.get("/hsmbridge.jar")

    with failure.value as page:
        assert b"Restart it: stop a server with `hsmbridge aws --stop`" in page.read()


@pytest.mark.parametrize("other", [{"version": "0.1.0"}, {"protocol": 1}], ids=str)
def test_command_warns_of_a_server_of_another_release(server, other):
    assert "Restart" not in process(server.home, {}, "aws").stderr

    record = json.loads(server.record.read_text())
    server.record.write_text(json.dumps(record | other))
    ran = process(server.home, {}, "aws")

    assert ran.returncode == 0
    release = "hsmbridge {version} (protocol {protocol})".format_map(record | other)
    assert f"The server is {release}, and this command {RELEASE}. Restart it" in ran.stderr


def test_failure_without_an_upgrade_is_a_defect_and_shows_no_details():
    message = explain_failure("The request failed", KeyError("secret"))

    assert message == "The request failed (KeyError); this is a defect of hsmbridge."
