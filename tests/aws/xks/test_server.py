"""``hsmbridge xks``: start and stop, access keys, and client certificates."""

import json
import os
import signal
import ssl
import stat
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from httpx2 import Client, TransportError

from support.aws.xks_proxy import ENCRYPT, PLAINTEXT, Running
from support.cli.command import ALICE, run
from support.waiting import until

pytestmark = pytest.mark.programs

HEALTH = {"requestMetadata": {"kmsOperation": "KmsHealthCheck", "kmsRequestId": "1124f4d6"}}


@pytest.fixture
def start(home: Path) -> Iterator[Callable[..., Running]]:
    """Start a proxy in the test's home."""
    yield lambda *options: Running(home, *options)
    run(home, {}, "xks", "--stop")


def test_a_running_proxy_is_healthy_and_keeps_its_secrets(proxy):
    home = proxy.home
    fleet = proxy.ask("health", HEALTH).json()["ekmFleetDetails"]
    assert [(hsm["id"][:4], hsm["healthStatus"]) for hsm in fleet] == [("hsm-", "ACTIVE")]
    assert proxy.ask("keys/orders/encrypt", ENCRYPT).status_code == 200
    files = [path for path in (home / "xks").rglob("*") if path.is_file()]
    assert {stat.S_IMODE(path.stat().st_mode) for path in files} == {0o600}
    assert PLAINTEXT not in (home / "xks/serve.log").read_text()
    assert ALICE["HSM_PASSWORD"].encode() not in b"".join(path.read_bytes() for path in files)

    with Client(verify=ssl.create_default_context(cafile=proxy.variables["XKS_PROXY_CA"]), trust_env=False) as client:
        assert client.get(f"{proxy.url}/health").status_code == 405


def test_one_hsm_of_two_is_enough(proxy):
    proxy.add_key("shared")
    for words in (["add-hsm"], ["stop-hsm", "0"]):
        assert run(proxy.home, {}, "cluster", *words).exit_code == 0
    try:
        fleet = proxy.ask("health", HEALTH).json()["ekmFleetDetails"]
        assert [hsm["healthStatus"] for hsm in fleet] == ["UNAVAILABLE", "ACTIVE"]
        assert proxy.ask("keys/shared/encrypt", ENCRYPT).status_code == 200
    finally:
        assert run(proxy.home, {}, "cluster", "start-hsm", "0").exit_code == 0


def test_it_runs_until_it_is_stopped(start, home):
    assert run(home, {}, "xks", "--status").exit_code == 3
    proxy = start()
    assert proxy.variables["XKS_PROXY_URI_ENDPOINT"] in proxy.run("--status")
    # Printing the variables again needs no password.
    assert proxy.variables["XKS_PROXY_URI_ENDPOINT"] in proxy.run()
    assert "--stop" in run(home, ALICE, "xks", "--listen", "0").stderr
    os.kill(json.loads((home / "xks/serve.json").read_text())["pid"], signal.SIGKILL)
    until(lambda: run(home, {}, "xks", "--status").exit_code == 3, "it has ended")
    assert start().variables["XKS_PROXY_CREDENTIALS"] == proxy.variables["XKS_PROXY_CREDENTIALS"]
    proxy.run("--stop")
    assert run(home, {}, "xks", "--status").exit_code == 3
    assert "No proxy runs" in run(home, {}, "xks", "--stop").stderr


def test_access_keys_can_be_added_and_removed_while_it_runs(proxy):
    first = Path(proxy.variables["XKS_PROXY_CREDENTIALS"])
    second = Path(proxy.run("add-key").strip())
    assert [line.split() for line in proxy.run("list-keys").splitlines()] == [
        [file.stem, str(file)] for file in (first, second)
    ]
    assert [proxy.ask("health", HEALTH, key).status_code for key in (first, second)] == [200, 200]
    kept = first.with_name("copy")
    kept.write_bytes(first.read_bytes())
    proxy.run("remove-key", first.stem)
    assert proxy.ask("health", HEALTH, kept).status_code == 401
    assert proxy.ask("health", HEALTH, second).status_code == 200
    assert "no access key" in run(proxy.home, {}, "xks", "remove-key", "../serve").stderr


def test_only_the_named_client_certificate_may_connect(start, home):
    name = "cks.kms.eu-west-1.amazonaws.com"
    for words in (["create"], ["client", name], ["client", "somebody"]):
        assert run(home, {}, "certs", *words).exit_code == 0
    proxy = start("--client-ca", home / "certs/ca.crt", "--client-name", name)
    assert proxy.ask("health", HEALTH, certificate=home / "certs/clients" / name).status_code == 200
    for certificate in (home / "certs/clients/somebody", None):
        with pytest.raises(TransportError):
            proxy.ask("health", HEALTH, certificate=certificate)


def test_a_failed_start_reports_the_reason(home, tmp_path):
    wrong = run(home, {**ALICE, "HSM_PASSWORD": "wrong-password"}, "xks", "--listen", "0")
    assert wrong.exit_code == 1
    assert wrong.stdout == ""
    assert "Wrong password" in wrong.stderr
    (tmp_path / "key.pem").touch(0o600)
    files = ("--certificate", tmp_path / "none.pem", "--key", tmp_path / "key.pem")
    assert "none.pem" in run(home, ALICE, "xks", "--listen", "0", *files).stderr
    assert run(home, ALICE, "xks", *files[:2]).exit_code == 2
    assert "hsmbridge init" in run(tmp_path / "nowhere", ALICE, "xks").stderr
    assert run(home, {}, "xks", "--status").exit_code == 3
