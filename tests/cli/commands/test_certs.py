"""``hsmbridge certs``: its output and refusals."""

import os

import pytest

from support.cli.command import Cli


def test_clients_are_issued_listed_and_revoked(cli, tmp_path, monkeypatch):
    server = cli.ok("certs create --host hsm.example.org --host 192.0.2.7")
    assert server["folder"] == str(cli.home / "certs")
    assert server["hosts"] == ["localhost", "127.0.0.1", "::1", "hsm.example.org", "192.0.2.7"]
    assert server["expires"].endswith("Z")

    monkeypatch.chdir(tmp_path)
    alice = cli.ok("certs client alice")
    bob = cli.ok("certs client bob --out here")
    for client, folder in ((alice, cli.home / "certs/clients/alice"), (bob, tmp_path / "here")):
        assert client.pop("folder") == str(folder)
        assert client["revoked"] is None
        assert list(client) == ["name", "serial", "sha256", "expires", "revoked"]
        assert sorted(os.listdir(folder)) == ["ca.crt", "client.crt", "client.key"]
        assert (folder / "client.key").stat().st_mode & 0o777 == 0o600

    (revoked,) = cli.ok("certs revoke alice")["revoked"]
    assert revoked["revoked"].endswith("Z")
    assert cli.ok("certs list") == {"clients": [{**alice, "revoked": revoked["revoked"]}, bob]}


def test_renewal_keeps_the_hosts_unless_new_ones_are_given(cli):
    assert cli.ok("certs create --host a.example.org")["hosts"] == cli.ok("certs renew")["hosts"]
    assert cli.ok("certs renew --host b.example.org")["hosts"][-1] == "b.example.org"


@pytest.mark.parametrize("command", ["client x", "list", "renew", "revoke x"])
def test_command_without_a_ca_suggests_create(cli, command):
    assert "`hsmbridge certs create`" in cli.refused(f"certs {command}")
    assert not (cli.home / "certs").exists()


def test_ca_is_not_overwritten(cli):
    cli.ok("certs create")
    assert "There is a CA in" in cli.refused("certs create")


def test_invalid_name_or_folder_is_refused(cli):
    assert "is neither the name nor the address of a host" in cli.refused("certs create --host 'a b'")
    cli.ok("certs create")
    assert "is not a valid client name" in cli.refused("certs client ../x")
    assert "There is no client 'nobody'" in cli.refused("certs revoke nobody")
    out = cli.home / "hsm.db" / "folder"
    assert f"{out} cannot be written (Not a directory)" in cli.refused(f"certs client alice --out {out}")
    assert cli.ok("certs list") == {"clients": []}


def test_folder_without_an_hsm_stays_empty(tmp_path):
    for folder in (tmp_path, tmp_path / "missing"):
        assert "There is no HSM in" in Cli(folder, {}).refused("certs create")
    assert list(tmp_path.iterdir()) == []
