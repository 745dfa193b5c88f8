"""Windows renames and deletes no folder with an open file in it. Wine does, so a hook stands in for that rule."""

import shlex

import pytest

from support import forking
from support.cli.command import ADMIN, ALICE, clean_environment
from support.paths import ROOT

pytestmark = pytest.mark.programs

LIKE_WINDOWS = """
import gc, os, sys
from contextlib import suppress
from bridge.cli import main

def open_files():
    for number in os.listdir("/proc/self/fd"):
        with suppress(FileNotFoundError):
            yield os.readlink(f"/proc/self/fd/{number}")

def print_open_files(event, arguments):
    if event in ("os.rename", "shutil.rmtree") and os.path.isdir(arguments[0]):
        gc.collect()
        folder = os.path.realpath(arguments[0])
        print("checked", [path for path in open_files() if path.startswith(f"{folder}/")], file=sys.stderr)

sys.addaudithook(print_open_files)
main()
"""
INIT = "init --no-keep-login"
BACKUP = "cluster backup --key-file backup.key monday.backup"


@pytest.mark.parametrize(
    "commands",
    [
        [INIT],
        [f"{INIT} --hsms 3"],
        [f"{INIT} --twin {shlex.quote(str(ROOT / 'tests/twin/example-cluster'))}"],
        [INIT, "certs create"],
        [INIT, "cluster add-hsm"],
        [INIT, "cluster clone clone"],
        [INIT, BACKUP, "cluster restore --key-file backup.key --home clone monday.backup"],
    ],
    ids=lambda commands: commands[-1][:30],
)
def test_a_command_closes_the_files_of_a_folder_before_it_renames_it(tmp_path, commands):
    variables = clean_environment(tmp_path / "home", ADMIN | ALICE)
    for command in commands:
        done = forking.run(["-c", LIKE_WINDOWS, *shlex.split(command)], variables, cwd=tmp_path)
        assert done.returncode == 0, done.stderr

    checks = {line for line in done.stderr.splitlines() if line.startswith("checked")}
    assert checks == {"checked []"}
