"""What is missing is told from what cannot be seen. tests/cli/terminal/test_unusable_home.py has the closed folders."""

import pytest

from bridge.system.path_checks import exists, is_dir, is_file

CHECKS = (exists, is_file, is_dir)


@pytest.mark.parametrize(
    ("name", "answers"),
    [
        ("file", [True, True, False]),
        (".", [True, False, True]),
        ("/dev/null", [True, False, False]),
        *((missing, [False] * 3) for missing in ("missing", "file/below", "loop", "null\0")),
    ],
)
def test_each_kind_of_path_has_its_answers(tmp_path, name, answers):
    (tmp_path / "file").touch()
    (tmp_path / "loop").symlink_to("loop")

    assert [check(tmp_path / name) for check in CHECKS] == answers


@pytest.mark.parametrize("check", CHECKS)
def test_another_error_is_no_answer(tmp_path, check):
    with pytest.raises(OSError, match="too long"):
        check(tmp_path / ("x" * 300))
