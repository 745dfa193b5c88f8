"""The README's three commands, each in a new terminal, from a wheel that is installed outside the checkout."""

import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from pathlib import Path
from urllib.parse import urljoin, urlsplit
from urllib.request import urlopen

import pytest

from bridge.cli.session.login_file import read_login
from bridge.jvm import find_jdk
from support.cli.pseudo_terminal import in_terminal
from support.docs.pages import block
from support.jvm.tools import Tools
from support.paths import ROOT

ANSWERS = [
    ("New password for admin: ", "typed for the admin"),
    ("Repeat for confirmation: ", "typed for the admin"),
    ("Name of the first crypto user: ", "dave"),
    ("New password for crypto user dave: ", "typed for dave's $keys"),
    ("Repeat for confirmation: ", "typed for dave's $keys"),
    ("[Y/n]: ", ""),
]
EXECUTE = "import os, sys; os.chdir(sys.argv[1]); os.umask(0o022); os.execvp(sys.argv[2], sys.argv[2:])"


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A new environment with the wheel. It borrows the dependencies from this one, without its editable hsmbridge."""
    tmp_path = tmp_path_factory.mktemp("wheel")
    source = tmp_path / "source"
    for folder in ("bridge", "docs", "examples/remedies", "examples/tomcat", "java"):
        shutil.copytree(ROOT / folder, source / folder, ignore=shutil.ignore_patterns("__pycache__", "build"))
    for file in ("pyproject.toml", "CHANGELOG.md", "README.md", "LICENSE", ".gitignore"):
        shutil.copy(ROOT / file, source)
    subprocess.run([sys.executable, "-m", "hatchling", "build", "--target=wheel"], cwd=source, check=True)

    folder = tmp_path / "environment"
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    pip = [sys.executable, "-m", "pip", "--python", folder, "install", "--no-index", "--no-deps", "--no-compile"]
    subprocess.run([*pip, *source.glob("dist/*.whl")], check=True)
    shutil.rmtree(source)

    (packages,) = folder.glob("lib/*/site-packages")
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    return folder


def process_list() -> set[bytes]:
    """Return what ``ps eww`` shows."""
    shown = set()
    for number in filter(str.isdigit, os.listdir("/proc")):
        for name in ("cmdline", "environ"):
            with suppress(OSError):
                shown.add(Path("/proc", number, name).read_bytes())
    return shown


def test_three_commands_sign_a_jar_and_show_no_password(installed, tmp_path):
    desk = tmp_path / "user"
    desk.mkdir()
    environment = {"PATH": f"{installed}/bin:{find_jdk()}/bin", "HOME": str(desk), "TMPDIR": str(desk)}
    tools = Tools(find_jdk(), desk, environment)
    tools.make_jar()
    assert tools.run(["hsmbridge", "jar"], 0, "").startswith(str(installed))

    seen = set()
    with ThreadPoolExecutor() as pool:
        for line, answers in zip(block("readme-signing").text.splitlines(), [ANSWERS, [], []], strict=True):
            typing = pool.submit(in_terminal, ["-c", EXECUTE, str(desk), *shlex.split(line)], environment, answers)
            while wait([typing], timeout=0.02).not_done:
                seen |= process_list()
            code, shown = typing.result()
            assert code == 0, shown
            seen.add(shown.encode())

    assert "jar verified." in tools.stock("jarsigner", "-verify", "app.jar")
    assert any(f"{installed}/bin/hsmbridge\0jarsigner".encode() in each for each in seen)

    login = desk / ".local/share/hsmbridge/env.sh"
    passwords = [value.encode() for name, value in read_login(login).items() if name.endswith("PASSWORD")]
    seen |= {file.read_bytes() for file in desk.rglob("*") if file.is_file() and file != login}
    assert len(passwords) == 3
    assert [password for password in passwords if any(password in each for each in seen)] == []
    assert login.stat().st_mode & 0o777 == 0o600


def link_of(installed: Path, page: str, **variables: str) -> str:
    program = f"from bridge.manual import link; print(link({page!r}), end='')"
    return subprocess.check_output([installed / "bin/python", "-Ic", program], env=variables, text=True)


def test_a_printed_link_opens_the_wheels_own_page_and_all_that_it_links(installed):
    address = link_of(installed, "docs/java/libraries.md#section")
    with urlopen(address) as page:  # noqa: S310
        targets = {urljoin(address, each) for each in re.findall(r"\]\(([^):]+)\)", page.read().decode())}

    assert address.startswith(installed.as_uri())
    assert any("/examples/remedies/" in each for each in targets)
    assert [each for each in targets if not Path(urlsplit(each).path).exists()] == []


def test_a_container_says_how_to_unpack_the_page(installed, tmp_path):
    page, command, _ = link_of(installed, "docs/first-steps.md", HSMBRIDGE_CONTAINER="1").split("`")
    in_image = command.replace("docker run --rm --entrypoint tar hsmbridge", "tar")
    subprocess.run(["sh", "-c", in_image], cwd=tmp_path, check=True)

    assert (tmp_path / page.split()[0]).read_bytes() == (ROOT / "docs/first-steps.md").read_bytes()
