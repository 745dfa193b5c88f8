"""The home: the same folder in Java as in Python."""

import os
import pwd
import shutil
from pathlib import Path

import pytest

from bridge.jvm import jar_path
from bridge.store import default_home
from support.jvm.probe import IO_EXCEPTION

ENVIRONMENTS = [
    (
        {"HOME": "/with/slash/", "XDG_DATA_HOME": "relative", "HSMBRIDGE_HOME": "\n"},
        "/with/slash/.local/share/hsmbridge",
    ),
    ({"HOME": "relative", "XDG_DATA_HOME": ""}, f"{pwd.getpwuid(os.getuid()).pw_dir}/.local/share/hsmbridge"),
    ({"XDG_DATA_HOME": "/data/with blank//and/../dots"}, "/data/with blank/and/../dots/hsmbridge"),
    ({"HSMBRIDGE_HOME": "~/hsm\r\n", "HOME": "/users/jo/", "XDG_DATA_HOME": "/data"}, "/users/jo/hsm"),
]


@pytest.mark.parametrize(("variables", "home"), ENVIRONMENTS)
def test_python_and_java_find_the_same_home(new_probe, monkeypatch, variables, home):
    variables = {"HSMBRIDGE_HOME": "", "XDG_DATA_HOME": "", **variables}
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    probe = new_probe(Path(), **variables)
    assert probe("home") == str(default_home()) == home
    for value in ("/srv/hsm", "below/here", "~x"):  # a property takes precedence over the variable
        probe("set", "hsmbridge.home", value)
        monkeypatch.setenv("HSMBRIDGE_HOME", value)
        assert probe("home") == str(default_home()) == str(Path(value).absolute())


def test_rules_are_read_from_a_jar_whose_resources_have_no_valid_url(new_probe, tmp_path):
    folder = tmp_path / "new!"
    folder.mkdir()
    probe = new_probe(Path(), shutil.copy(jar_path(), folder), HSMBRIDGE_HOME="", XDG_DATA_HOME="/data")
    assert probe("home") == "/data/hsmbridge"


def test_home_that_the_locale_cannot_encode_is_refused(new_probe):
    probe = new_probe(Path(), LC_ALL="C", XDG_DATA_HOME="", HSMBRIDGE_HOME="", HOME="/home/\xe4")
    message = probe.refuses("default", kind=IO_EXCEPTION)
    assert message.startswith("Start the program with LC_ALL=C.UTF-8. ")
    assert message.endswith("has characters that Java cannot read in the locale LC_ALL=C.")
    probe("set", "hsmbridge.home", "/srv/\xe4")
    assert "-Dhsmbridge.home has characters that Java cannot read" in probe.refuses("default", kind=IO_EXCEPTION)


def test_too_long_socket_path_is_refused(probe):
    fits = Path("/srv") / ("h" * (106 - len("/srv//engine.sock")))
    probe("set", "hsmbridge.home", fits)
    assert f"the socket {fits}/engine.sock: No such file or directory" in probe.refuses("default")
    probe("set", "hsmbridge.home", f"{fits}h")
    message = probe.refuses("default")
    assert "its path has 107 bytes, and the JDK takes at most 106 for a socket" in message
    assert "Move the home to a folder with a shorter path, and name that in HSMBRIDGE_HOME." in message
    probe("set", "hsmbridge.home", str(fits)[:-1] + "ü")
    assert "its path has 107 bytes" in probe.refuses("default")
