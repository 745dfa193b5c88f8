"""The default source URL that `make packages` writes into the jars."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

SCRIPT = Path(__file__).parents[2] / ".ci/packages"
PLACEHOLDER = "https://placeholder.invalid/hsmbridge"


@pytest.mark.parametrize(
    ("remote", "url"),
    [
        ("https://example.com/team/hsmbridge.git", "https://example.com/team/hsmbridge"),
        ("https://ci:sec@ret@example.com:8443/team/hsmbridge/", "https://example.com:8443/team/hsmbridge"),
        ("https://example.com/team/hsmbridge?token=secret", PLACEHOLDER),
        ("https://ci:sec/ret@example.com/hsmbridge", PLACEHOLDER),
        ("git@example.com:team/hsmbridge.git", PLACEHOLDER),
        ("", PLACEHOLDER),
    ],
)
def test_the_url_is_the_remote_without_credentials_or_a_placeholder(tmp_path, remote, url):
    for folder in (".ci", "bin"):
        (tmp_path / folder).mkdir()
    script = shutil.copy(SCRIPT, tmp_path / ".ci")
    (tmp_path / "bin/git").write_text(f"#!/bin/sh\n{f'echo {remote!r}' if remote else 'exit 1'}\n")
    (tmp_path / "bin/git").chmod(0o755)
    # Without a Python, it ends before it builds anything.
    environment = {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "PYTHON": "false"}
    output = subprocess.run([script], env=environment, capture_output=True, text=True, check=False).stderr
    assert output == f"The jars name {url} as their source. Maven Central needs the real address: set PROJECT_URL.\n"
