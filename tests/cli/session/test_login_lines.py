"""``env.sh`` is read and rewritten as people save it."""

import subprocess

import pytest

from bridge.cli.session.login_file import disable_password, first_login, kept_login, renew_login, unusable_lines
from bridge.engine import HsmError, Role
from support.cli.command import ADMIN, ALICE, Cli, process
from support.cli.pseudo_terminal import converse
from support.docs.messages import quoted
from support.encodings import UNREAD_UNICODE, in_unread_unicode
from support.ports import free_port

BOM = "\ufeff"
PASSWORD = ALICE["HSM_PASSWORD"]

WAYS_TO_SAVE = {
    "crlf": lambda text: text.replace("\n", "\r\n").encode(),
    "bom": lambda text: (BOM + text).encode(),
    "semicolon": lambda text: text.replace("\n", ";\n").encode(),
    "indent": lambda text: text.replace("export", " \texport").encode(),
    "all": lambda text: (BOM + text.replace("export", "  export  ").replace("\n", " ; # mine\r\n")).encode(),
    "utf-16": lambda text: (BOM + text.replace("\n", "\r\n")).encode("utf-16-le"),
    "no-last-line-end": lambda text: text.rstrip().encode(),
}


@pytest.fixture(params=WAYS_TO_SAVE.values(), ids=WAYS_TO_SAVE)
def saved(request):
    """Turns a text into the bytes that an editor writes."""
    return request.param


def login_with(password):
    return f"export HSM_USER=alice\nexport HSM_PASSWORD={password}\n"


def test_every_reader_gets_the_same_login(tmp_path, saved):
    (tmp_path / "env.sh").write_bytes(saved(login_with("'a; b'")))

    assert kept_login(tmp_path) == {"HSM_USER": "alice", "HSM_PASSWORD": "a; b"}
    assert first_login(tmp_path) == kept_login(tmp_path)
    assert unusable_lines(tmp_path, ALICE) == []


def test_a_refused_password_is_tried_once_and_comes_back_with_the_next_change(home, saved):
    cli = Cli(home, {})
    (home / "env.sh").write_bytes(saved(login_with("an-old-password")))

    assert "is not tried again" in cli.run("keys").stderr
    assert f"HSM_PASSWORD in line 2 of {home}/env.sh cannot be used: the HSM has refused" in cli.usage_error("keys")

    cli.ok("user change-password --username alice --role crypto-user", **ADMIN, HSMBRIDGE_NEW_PASSWORD="a-new-password")
    assert cli.run("keys").exit_code == 0


@pytest.mark.parametrize("way", ["crlf", "bom", "semicolon", "indent", "utf-16"])
def test_a_new_password_changes_nothing_else_and_reaches_powershell(tmp_path, way):
    (tmp_path / "env.sh").write_bytes(WAYS_TO_SAVE[way](login_with("old")))
    (tmp_path / "env.ps1").touch()

    renew_login(tmp_path, Role.CRYPTO_USER, "Alice", b"new")

    assert (tmp_path / "env.sh").read_bytes() == WAYS_TO_SAVE[way](login_with("new"))
    assert (tmp_path / "env.ps1").read_text().startswith("$env:HSM_USER = 'alice'\n$env:HSM_PASSWORD = 'new'\n")


@pytest.mark.parametrize("end", ["\n", "\r\n"])
@pytest.mark.parametrize("password", ["a;", "a\r\nexport HSM_USER=bob\n", "it's \\"])
def test_any_password_is_read_as_it_was_written(tmp_path, end, password):
    (tmp_path / "env.sh").write_bytes(login_with("old").replace("\n", end).encode())

    renew_login(tmp_path, Role.CRYPTO_USER, "alice", password.encode())

    assert kept_login(tmp_path) == {"HSM_USER": "alice", "HSM_PASSWORD": password}


@pytest.mark.parametrize("typed", ["a;", "a ;", "a;# b", "'a;';", r"a\;", r"a\ b", r'"a\"b"', r"'a'\''b'", "#a"])
def test_a_value_is_read_as_the_shell_reads_it(tmp_path, typed):
    (tmp_path / "env.sh").write_text(login_with(typed))

    script = '. "$0"; printf %s "$HSM_PASSWORD"'
    of_shell = subprocess.check_output(["/bin/sh", "-c", script, tmp_path / "env.sh"], env={}, text=True)
    assert kept_login(tmp_path)["HSM_PASSWORD"] == of_shell


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        ("export A=plain", "plain"),
        ('[ -n "${A-}" ] || export A=default', "default"),
        ("export A=$(computed)", None),
        ("  export A=second", None),
        ("if true; then export A=inline; fi", None),
        ("# export A=comment", "indented"),
        ("REFUSED_A=refused", "indented"),
        ("export AB=another", "indented"),
    ],
)
@pytest.mark.parametrize("order", [1, -1])
def test_an_indented_line_counts_only_if_no_other_sets_the_variable(tmp_path, other, expected, order):
    (tmp_path / "env.sh").write_text("\n".join(["  export A=indented", other][::order]))

    assert kept_login(tmp_path).get("A") == expected


def test_an_indented_line_neither_follows_a_refused_password_nor_gets_the_new_one(tmp_path):
    file = tmp_path / "env.sh"
    file.write_text(login_with("old") + 'if [ "$CI" ]; then\n  export HSM_PASSWORD=of-ci\nfi\n')

    renew_login(tmp_path, Role.CRYPTO_USER, "alice", b"new")
    assert "export HSM_PASSWORD=of-ci" in file.read_text()

    disable_password(file, "HSM_PASSWORD")
    assert "HSM_PASSWORD" not in kept_login(tmp_path)


def test_a_password_that_cannot_be_renewed_gets_a_warning(tmp_path, capsys):
    text = "export HSM_USER=alice\n  export HSM_PASSWORD=one\n  export HSM_PASSWORD=two\n"
    (tmp_path / "env.sh").write_text(text)

    renew_login(tmp_path, Role.CRYPTO_USER, "alice", b"new")

    assert "may still have the old password" in capsys.readouterr().err
    assert (tmp_path / "env.sh").read_text() == text


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ('export HSM_PASSWORD="$secret"', "only a shell can compute its value"),
        ("export HSM_PASSWORD='secret", "it has more than one value or command, or an open quote"),
        ("export HSM_PASSWORD=secret\\", "it has more than one value or command, or an open quote"),
        ("export HSM_PASSWORD=top secret", "it has more than one value or command, or an open quote"),
        ("export HSM_PASSWORD=", "its value is empty"),
        ("HSM_PASSWORD=secret", "it is not a plain export"),
        ("export HSM_PASSWORD = secret", "it is not a plain export"),
        ("export OTHER=1 HSM_PASSWORD=secret", "it is not a plain export"),
        (
            " export HSM_PASSWORD=secret\r\n export HSM_PASSWORD=secret",
            "it is indented or has extra spaces, and line 6 sets it too",
        ),
    ],
)
def test_an_unusable_line_is_named_without_its_value(home, line, cause):
    (home / "env.sh").write_bytes(f'export HSM_USER=alice\r\n\r\nexport NOTE="two\r\nlines"\r\n{line}\r\n'.encode())

    message = Cli(home, {}).usage_error("keys").replace(str(home), "HOME")

    assert f"HSM_PASSWORD in line 5 of HOME/env.sh cannot be used: {cause}." in message
    quoted("env.sh cannot be used").assert_in(message)
    assert "secret" not in message
    assert not first_login(home).get("HSM_PASSWORD")


def test_only_the_lines_of_the_missing_login_are_named(home):
    (home / "env.sh").write_text(login_with(PASSWORD) + "export HSMBRIDGE_ADMIN_PASSWORD=$(admin)\n")
    cli = Cli(home, {})

    assert cli.run("keys").stderr == ""
    assert "HSMBRIDGE_ADMIN_PASSWORD in line 3" in cli.usage_error("user delete --username bob --role crypto-user")


def test_a_terminal_gets_the_line_before_the_prompt(home):
    (home / "env.sh").write_text(login_with("$(secret)"))

    code, shown = converse(home, {}, ["keys"], [("Crypto user: ", "alice"), ("user alice: ", PASSWORD)])

    assert code == 0, shown
    assert shown.count("HSM_PASSWORD in line 2") == 1


def test_the_line_of_a_passphrase_is_named(tmp_path):
    cli = Cli(tmp_path / "home", {})
    cli.run("init", **ALICE, **ADMIN, HSMBRIDGE_PASSPHRASE="a long passphrase")
    (cli.home / "env.sh").write_text("export HSMBRIDGE_PASSPHRASE=a long passphrase\n")

    assert "HSMBRIDGE_PASSPHRASE in line 1" in cli.usage_error("keys")


@in_unread_unicode
def test_another_form_of_unicode_is_named(home, encoding):
    (home / "env.sh").write_text(login_with(PASSWORD), encoding)

    assert f"{home}/env.sh cannot be read: {UNREAD_UNICODE}" in Cli(home, {}).usage_error("keys")


@pytest.mark.parametrize("encoding", ["latin-1", "utf-32"])
def test_the_file_of_a_secret_in_another_encoding_is_named(tmp_path, monkeypatch, encoding):
    file = tmp_path / "secret"
    file.write_text("pässwörd", encoding)
    monkeypatch.setenv("HSM_PASSWORD_FILE", str(file))

    with pytest.raises(HsmError, match=f"{file} cannot be read: .*save it as UTF-8"):
        first_login()


def test_a_password_in_a_code_page_works_once_its_file_is_converted(home):
    cli = Cli(home, {})
    file = home / "env.sh"
    cli.ok("user change-password --username alice --role crypto-user", **ADMIN, HSMBRIDGE_NEW_PASSWORD="pässwörd")
    file.write_text(login_with("'pässwörd'"), "cp1252")

    errors = cli.run("keys").stderr
    assert "The password is not text in UTF-8: save the file that has it as UTF-8" in errors
    assert f"The password came from {file}" in errors

    file.write_text(file.read_text("cp1252"), "utf-8")
    assert cli.run("keys").exit_code == 0


def test_a_file_that_cannot_be_read_is_named(home):
    (home / "env.sh").write_bytes(BOM.encode("utf-16-le") + b"\0\xd8a")

    assert f"{home}/env.sh cannot be read: it is not text" in Cli(home, {}).usage_error("keys")


@pytest.mark.programs
def test_the_login_to_the_api_of_aws_names_the_line_that_it_leaves_out(tmp_path):
    home = tmp_path / "home"
    ports = ("--listen", f"127.0.0.1:{free_port()}", "--hsm-ports", str(free_port()))
    try:
        assert process(home, {}, "aws", "--ready", *ports).returncode == 0
        (file,) = home.rglob("env.sh")
        file.write_text(login_with("$secret"))
        login = process(home, {}, "aws", "login")
    finally:
        process(home, {}, "aws", "--stop")

    assert "HSM_PASSWORD" not in login.stdout
    assert f"hsmbridge: HSM_PASSWORD in line 2 of {file}" in login.stderr


def test_without_a_login_or_a_terminal_the_variable_is_named(home):
    message = Cli(home, {}).usage_error("keys")

    quoted("is not set, and standard input is not a terminal").assert_in(message)
