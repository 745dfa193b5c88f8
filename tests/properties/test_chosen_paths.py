"""The machine's files at the paths of a team."""

from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import HsmError
from bridge.properties.reading import read_properties
from bridge.twin.chosen_paths import ChosenPaths

PATH = Path("target/keys.p12")


@pytest.fixture
def place(save):
    def place_file(content: bytes, lines: str = f"keystore = {PATH}", *, keep: bool = False) -> bytes:
        Path("own").write_bytes(content)
        with closing(ChosenPaths(read_properties(save(lines)))) as paths:
            files = paths.place({"keystore": Path("own")})
            if keep:
                paths.keep()
            return files["keystore"].read_bytes()

    return place_file


def test_a_file_that_an_earlier_process_has_left_is_replaced_and_removed(place):
    place(b"old", keep=True)

    assert PATH.read_bytes() == b"old"
    assert place(b"new") == b"new"
    assert list(PATH.parent.iterdir()) == []


def test_the_path_of_a_file_that_this_system_lacks_stays_empty(save):
    properties = read_properties(save("sunpkcs11-config = target/pkcs11.cfg"))
    Path("own").write_text("of an installation with a library")
    with closing(ChosenPaths(properties)) as earlier:
        earlier.place({"sunpkcs11_config": Path("own")})
        earlier.keep()

    with closing(ChosenPaths(properties)) as paths:
        assert paths.place({"keystore": Path("own")}) == {"keystore": Path("own")}
        assert not Path("target/pkcs11.cfg").exists()

    assert list(Path("target").iterdir()) == []


@pytest.mark.parametrize("has_mark", [False, True])
def test_a_file_of_the_team_stays(place, has_mark):
    place(b"old", keep=has_mark)
    PATH.write_bytes(b"the team's keys")

    with pytest.raises(HsmError, match=r"line 1: .* is not its own"):
        place(b"new")

    assert PATH.read_bytes() == b"the team's keys"


@pytest.mark.parametrize(
    ("lines", "cause"),
    [
        ("keystore = resources", "is a folder"),
        ("keystore = own/keys.p12", "cannot be written"),
        ("keystore = a\nca = a", "Another line has the same path"),
    ],
)
def test_an_unfit_path_is_refused_and_leaves_nothing(place, lines, cause):
    with pytest.raises(HsmError, match=cause):
        place(b"new", lines)

    assert {path.name for path in Path().iterdir()} == {"own", "resources"}
