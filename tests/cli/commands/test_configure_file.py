"""``hsmbridge configure``, and the file ``cloudhsm-jce.cfg`` that it writes, with the options of ``configure-jce``."""

import json
import re
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from support.cli.command import ADMIN, answer, refusal, run
from support.encodings import UNREAD_UNICODE, in_unread_unicode

EVERY_OPTION = """
-a h --hsm-ca-cert ca --server-client-cert-file cert --server-client-key-file key
--client-cert-hsm-tls-file hsm-cert --client-key-hsm-tls-file hsm-key --cluster-id c-1
--region eu-central-1 --endpoint https://example --enable-key-availability-check
--disable-validate-key-at-init --default-retry-mode off
--log-type file --log-file jce.log --log-level debug --log-rotation weekly
"""


@pytest.fixture
def home_without_hsm(tmp_path: Path) -> Path:
    """A home without an HSM: on a computer whose HSM is elsewhere."""
    return tmp_path / "elsewhere"


@pytest.fixture
def working_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The working folder, with the certificates and keys of :data:`EVERY_OPTION`."""
    monkeypatch.chdir(tmp_path)
    for name in ("ca", "cert", "hsm-cert"):
        (tmp_path / name).write_text("-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n")
    for name in ("key", "hsm-key"):
        (tmp_path / name).write_text("-----BEGIN EC PRIVATE KEY-----\nMAA=\n-----END EC PRIVATE KEY-----\n")
    return tmp_path


def content(home: Path) -> Any:
    return json.loads((home / "cloudhsm-jce.cfg").read_text())


def server(host: str, port: int = 2223) -> dict[str, object]:
    return {"hostname": host, "port": port, "enable": True}


@pytest.mark.parametrize(
    ("arguments", "servers"),
    [
        (["-a", "10.0.0.1"], [server("10.0.0.1")]),
        (["-a", "10.0.0.1", "-a", "10.0.0.2"], [server("10.0.0.1"), server("10.0.0.2")]),
        (["-a", "10.0.0.1", "hsm.example:77"], [server("10.0.0.1"), server("hsm.example", 77)]),
        (["-a", "10.0.0.1 10.0.0.2,10.0.0.3"], [server(f"10.0.0.{i}") for i in (1, 2, 3)]),
        (["-a", "localhost:1", "::1", "--port", "99"], [server("localhost", 1), server("::1", 99)]),
        (["-a", "[::1]", "[fe80::2]:65535"], [server("::1"), server("fe80::2", 65535)]),
    ],
)
def test_addresses_become_servers(home_without_hsm, arguments, servers):
    shown = answer(run(home_without_hsm, {}, "configure", *arguments))

    written = {"clusters": [{"type": "hsm1", "cluster": {"servers": servers}}]}
    assert shown == {"config-file": str(home_without_hsm / "cloudhsm-jce.cfg"), "config": written}
    assert content(home_without_hsm) == written
    assert (home_without_hsm / "cloudhsm-jce.cfg").stat().st_mode & 0o777 == 0o600
    assert home_without_hsm.stat().st_mode & 0o777 == 0o700
    assert [path.name for path in home_without_hsm.iterdir()] == ["cloudhsm-jce.cfg"]
    assert answer(run(home_without_hsm, {}, "configure", "remove-cluster"))["config"] == {"clusters": []}


def test_every_option_is_written_under_the_key_of_configure_jce(home_without_hsm, working_folder):
    answer(run(home_without_hsm, {}, "configure", *EVERY_OPTION.split()))
    files = {"hsm_ca_file": "ca", "client_cert_path": "cert", "client_key_path": "key"}
    files |= {"client_cert_hsm_tls_path": "hsm-cert", "client_key_hsm_tls_path": "hsm-key"}
    cluster = {"cluster_id": "c-1", "servers": [server("h")]} | {
        key: str(working_folder / name) for key, name in files.items()
    }
    cluster["options"] = {"disable_key_availability_check": False, "disable_validate_key_at_init": True}
    cluster["options"]["default_retry_mode"] = "off"
    logging = {
        "log_type": "file",
        "log_file": str(working_folder / "jce.log"),
        "log_level": "debug",
        "log_interval": "weekly",
    }
    assert content(home_without_hsm) == {"clusters": [{"type": "hsm1", "cluster": cluster}], "logging": logging}


def test_unknown_keys_are_kept(tmp_path):
    cluster = {"servers": [server("h", 3)], "options": {"x": 2}, "y": 1}
    file = {"new": [1, {"a": None}], "clusters": [{"type": "hsm2", "more": 1, "cluster": cluster}]}
    (tmp_path / "cloudhsm-jce.cfg").write_text(json.dumps(file))
    answer(run(tmp_path, {}, "configure", "--disable-key-availability-check", "--log-type", "term"))
    cluster["options"]["disable_key_availability_check"] = True
    assert content(tmp_path) == file | {"logging": {"log_type": "term"}}


def test_servers_stay_if_the_look_up_fails(home_without_hsm, monkeypatch):
    answer(run(home_without_hsm, {}, "configure", "--cluster-id", "blue", "-a", "one"))
    client = Mock(**{"describe_clusters.return_value": {"Clusters": []}})
    monkeypatch.setattr("botocore.session.Session.create_client", Mock(return_value=client))
    arguments = {"AWS_ENDPOINT_URL": "http://127.0.0.1:1"}
    result = run(home_without_hsm, arguments, "configure", "--cluster-id", "blue", "--default-retry-mode", "off")
    assert "knows no HSM of the cluster blue" in result.stderr
    cluster = {"cluster_id": "blue", "servers": [server("one")], "options": {"default_retry_mode": "off"}}
    assert answer(result)["config"] == {"clusters": [{"type": "hsm1", "cluster": cluster}]}


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.usefixtures("working_folder")
def test_known_keys_are_read_in_any_letter_case(home_without_hsm, encoding):
    expected = answer(run(home_without_hsm, {}, "configure", *EVERY_OPTION.split()))
    capitals = re.sub(r'"(\w+)":', lambda key: key[0].title(), json.dumps({**expected["config"], "mine": 1}))
    assert '"Servers"' in capitals
    (home_without_hsm / "cloudhsm-jce.cfg").write_text(capitals, encoding=encoding, newline="\r\n")
    shown = answer(run(home_without_hsm, {}, "configure"))
    assert shown["config"] == {**expected["config"], "Mine": 1}


@in_unread_unicode
def test_another_form_of_unicode_is_named(home_without_hsm, encoding):
    home_without_hsm.mkdir()
    path = home_without_hsm / "cloudhsm-jce.cfg"
    path.write_text('{"clusters": []}', encoding)

    assert f"{path} cannot be read: {UNREAD_UNICODE}" in refusal(run(home_without_hsm, {}, "configure", "-a", "one"))


def test_a_new_cluster_takes_the_place_of_the_entry_in_aws_package(home_without_hsm):
    home_without_hsm.mkdir(exist_ok=True)
    unconfigured = {"clusters": [{"cluster": {"servers": [server("%%HSM_IP_ADDRESS%%")]}}]}
    (home_without_hsm / "cloudhsm-jce.cfg").write_text(json.dumps(unconfigured))

    answer(run(home_without_hsm, {}, "configure", "add-cluster", "--cluster-id", "blue", "-a", "one"))

    assert content(home_without_hsm)["clusters"] == [{"cluster": {"cluster_id": "blue", "servers": [server("one")]}}]


def test_clusters_are_added_and_removed(home_without_hsm):
    answer(run(home_without_hsm, {}, "configure", "-a", "one"))
    answer(run(home_without_hsm, {}, "configure", "add-cluster", "--cluster-id", "blue", "-a", "two", "three"))
    answer(run(home_without_hsm, {}, "configure", "--cluster-id", "green", "-a", "four"))
    answer(run(home_without_hsm, {}, "configure", "--cluster-id", "blue", "--default-retry-mode", "off"))

    green = {"cluster_id": "green", "servers": [server("four")]}
    blue = {"cluster_id": "blue", "servers": [server("two"), server("three")], "options": {"default_retry_mode": "off"}}
    assert [entry["cluster"] for entry in content(home_without_hsm)["clusters"]] == [green, blue]

    again = run(home_without_hsm, {}, "configure", "add-cluster", "--cluster-id", "blue", "-a", "two")
    assert "has the cluster blue already" in refusal(again)
    unknown = run(home_without_hsm, {}, "configure", "--cluster-id", "red", "-a", "two")
    assert "has no cluster red, but green, blue. Add one with" in refusal(unknown)
    unknown = run(home_without_hsm, {}, "configure", "remove-cluster", "--cluster-id", "red")
    assert "has no cluster red, but green, blue." in refusal(unknown)
    answer(run(home_without_hsm, {}, "configure", "remove-cluster", "--cluster-id", "green"))
    assert [entry["cluster"] for entry in content(home_without_hsm)["clusters"]] == [blue]
    unnamed = run(home_without_hsm, {}, "configure", "remove-cluster")
    assert "has no cluster without an identifier, but blue." in refusal(unnamed)


@pytest.mark.parametrize("verb", [["configure"], ["configure", "add-cluster"]])
def test_addresses_are_required_without_an_endpoint(home_without_hsm, verb):
    result = run(home_without_hsm, {}, *verb, "--cluster-id", "c-1", "--region", "eu-central-1")
    message = refusal(result)
    assert 'run `eval "$(hsmbridge aws)"` first, name the server that it starts with --endpoint' in message
    assert "`hsmbridge configure --cluster-id c-1 -a 127.0.0.1`" in message
    assert not home_without_hsm.exists()


@pytest.mark.parametrize(("option", "region"), [([], "eu-west-3"), (["--region", "eu-north-1"], "eu-north-1")])
def test_look_up_uses_the_region_of_the_java_sdk(home_without_hsm, monkeypatch, option, region):
    described = {"Clusters": [{"Hsms": [{"EniIp": "127.1.2.3"}]}], "ResponseMetadata": {"HTTPHeaders": {}}}
    client = Mock(**{"describe_clusters.return_value": described})
    create = Mock(return_value=client)
    monkeypatch.setattr("botocore.session.Session.create_client", create)
    arguments = ["--cluster-id", "c-1", "--endpoint", "http://127.0.0.1:1", *option]
    answer(
        run(home_without_hsm, {"AWS_REGION": "eu-west-3", "AWS_DEFAULT_REGION": "us-east-1"}, "configure", *arguments)
    )
    assert create.call_args.args == ("cloudhsmv2", region)
    assert content(home_without_hsm)["clusters"][0]["cluster"]["servers"][0]["hostname"] == "127.1.2.3"


@pytest.mark.parametrize(
    ("arguments", "text"),
    [
        (["-a", "host:0"], "a port is a number from 1 to 65535"),
        (["-a", "host:abc"], "a port is a number from 1 to 65535"),
        (["-a", "host:65536"], "a port is a number from 1 to 65535"),
        (["-a", "<HSM IP>"], "is not an address"),
        (["-a", ""], "is not an address"),
        (["--port", "5"], "--port requires -a"),
        (["--port", "0", "-a", "h"], "--port"),
        (["--hsm-ca-cert", "/nowhere/ca.crt"], "does not exist"),
        (["--log-level", "loud"], "'loud' is not one of"),
        (["--server-client-cert-file", __file__], "go together"),
        (["--client-key-hsm-tls-file", __file__], "go together"),
        (["add-cluster", "-a", "host"], "--cluster-id"),
        (["--default-retry-mode", "off", "remove-cluster", "--cluster-id", "x"], "options after remove-cluster"),
        (["--enable-sdk3-compatibility-mode"], "key storage provider of Windows"),
    ],
)
def test_wrong_usage_writes_nothing(home_without_hsm, arguments, text):
    result = run(home_without_hsm, {}, "configure", *arguments)
    assert result.exit_code == 2
    assert text in result.stderr
    assert not home_without_hsm.exists()


@pytest.mark.parametrize("option", [["--cmu", "10.0.0.1"], ["-m"]])
def test_options_of_sdk_3_are_ignored_with_a_note(home, option):
    result = run(home, {}, "configure", *option)
    assert answer(result)["config"] is None
    assert "cloudhsm_mgmt_util connects to all HSMs" in result.stderr


def test_file_without_a_certificate_or_key_gets_a_warning(home_without_hsm, working_folder):
    (working_folder / "empty").touch()
    (working_folder / "ca.der").write_bytes(b"0\x00")
    own = ["--server-client-cert-file", "cert", "--server-client-key-file"]
    for options, why in (
        (["--hsm-ca-cert", "key"], "--hsm-ca-cert: key holds no certificate in PEM or DER"),
        ([*own, "cert"], "--server-client-key-file: cert holds no private key in PEM"),
        (["--hsm-ca-cert", "empty"], "--hsm-ca-cert: empty holds no certificate in PEM or DER"),
        (["--hsm-ca-cert", "ca.der"], ""),
    ):
        result = run(home_without_hsm, {}, "configure", "-a", "h", *options)
        assert result.exit_code == 0
        assert result.stderr == (f"hsmbridge: {why}, so programs will refuse it.\n" if why else "")


def test_option_or_variable_names_the_file(home_without_hsm, tmp_path):
    by_option = tmp_path / "a.cfg"
    by_variable = tmp_path / "b.cfg"
    variable = {"HSMBRIDGE_CONFIG": str(by_variable)}
    answer(run(home_without_hsm, variable, "configure", "-a", "one"))
    answer(run(home_without_hsm, variable, "configure", "--config", by_option, "-a", "two"))
    answer(
        run(home_without_hsm, {}, "configure", "--config", by_option, "add-cluster", "--cluster-id", "x", "-a", "three")
    )

    for path, hosts in ((by_variable, ["one"]), (by_option, ["two", "three"])):
        clusters = json.loads(path.read_text())["clusters"]
        assert [entry["cluster"]["servers"][0]["hostname"] for entry in clusters] == hosts
    assert not home_without_hsm.exists()


def test_settings_are_shown_only_if_there_is_an_hsm(home, home_without_hsm):
    for folder, has_settings in ((home, True), (home_without_hsm, False)):
        answer(run(folder, {}, "configure", "-a", "one"))
        shown = answer(run(folder, {}, "configure"))
        assert shown["config"] == content(folder)
        assert ("mode" in shown) is has_settings


def test_clear_extraction_is_also_written_to_an_existing_file(home):
    option = "--enable-clear-key-extraction-in-software"
    shown = answer(run(home, ADMIN, "configure", option))
    assert shown["clear-key-extraction-in-software"] is True
    assert shown["config"] is None
    answer(run(home, {}, "configure", "-a", "one"))
    answer(run(home, ADMIN, "configure", option.replace("enable", "disable")))
    assert content(home)["clusters"][0]["cluster"]["options"] == {"enable_clear_key_extraction_in_software": False}


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ('{\n"clusters": [}\n', "is not JSON (line 2"),
        ("\xff", "it is not text in UTF-8 (byte 0xff at 0)"),
        ("[" * 100_000, "nested more than 100"),
        ('{"servers": [], "Servers": []}', '"servers" and "Servers" in it are the same key'),
        ('{"logging": 1}', '"logging" must be an object'),
        ('{"clusters": [{"cluster": {"options": []}}]}', '"options" must be an object'),
    ],
)
def test_unreadable_file_is_not_overwritten(home_without_hsm, text, message):
    home_without_hsm.mkdir()
    path = home_without_hsm / "cloudhsm-jce.cfg"
    path.write_bytes(text.encode("latin-1"))
    error = refusal(run(home_without_hsm, {}, "configure", "-a", "one"))
    assert str(path) in error
    assert message in error
    assert path.read_bytes() == text.encode("latin-1")


def test_unwritable_file_is_named(tmp_path):
    (tmp_path / "file").touch()
    result = run(tmp_path, {}, "configure", "--config", tmp_path / "file" / "jce.cfg", "-a", "one")
    assert f"The configuration file {tmp_path}/file/jce.cfg cannot be" in refusal(result)


def test_symbolic_link_is_kept(home_without_hsm, tmp_path):
    home_without_hsm.mkdir()
    (home_without_hsm / "cloudhsm-jce.cfg").symlink_to(tmp_path / "shared.cfg")
    answer(run(home_without_hsm, {}, "configure", "-a", "one"))
    assert (home_without_hsm / "cloudhsm-jce.cfg").is_symlink()
    assert content(home_without_hsm) == json.loads((tmp_path / "shared.cfg").read_text())
