"""Servers over TLS, from the configuration file or the program, and failover between them."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.jvm.probe import IO_EXCEPTION, short_copy
from support.ports import free_port
from support.server.tls_server import Server


def test_server_of_the_configuration_file_is_used(server, tmp_path, probe):
    server.configure(tmp_path, "-a", server.address)
    assert f"HOME={server.home}" in probe("session")
    assert probe("default") == "CloudHSM true"
    # The first cluster is the default, but does not stand in for a named one.
    assert probe.refuses("configured", "blue", "", "") == (
        f"The configuration file {tmp_path}/cloudhsm-jce.cfg names no server of the cluster blue; it has: one without "
        '"cluster_id". Correct the identifier, or add the cluster with `hsmbridge configure add-cluster`.'
    )


def test_program_names_the_server_and_the_file_the_certificate(server, tmp_path, probe):
    server.configure(tmp_path, "-a", "192.0.2.1", "--cluster-id", "blue")
    ca = server.client / "ca.crt"
    assert probe("configured", "blue", ca, "", "localhost", server.port) == "blue true"
    # This cluster has no client certificate.
    message = probe.refuses("configured", "red", ca, "", "127.0.0.1", server.port)
    assert f"the server 127.0.0.1:{server.port}: " in message
    assert message.partition("\n")[0].endswith(
        "Create a certificate for this client with `hsmbridge certs client NAME` where the server is, and name its "
        "files in the program's CloudHsmProviderConfig."
    )


def test_settings_and_the_home_can_name_the_certificates(server, probe, tmp_path):
    shutil.copytree(server.client, tmp_path / "certs")
    probe("set", "hsmbridge.tls.cert", server.client / "client.crt")
    probe("set", "hsmbridge.tls.key", server.client / "client.key")
    assert probe("configured", "", "", "", "127.0.0.1", server.port).endswith(" true")


def test_provider_fails_over_and_reconnects(server, tmp_path, probe):
    dead = free_port()
    server.configure(tmp_path, "-a", f"127.0.0.1:{dead}", server.address)
    assert probe("default") == "CloudHSM true"
    assert f"Connections go to the server 127.0.0.1:{server.port} now." in probe.take_errors()
    probe("hold")
    server.stop()
    message = probe.refuses("default")
    for port in (dead, server.port):
        assert f"the server 127.0.0.1:{port}: Connection refused" in message
    assert message.partition("\n")[0].endswith(
        f"Start the server where it belongs with `hsmbridge serve --listen 127.0.0.1:{dead}`, or correct "
        f"{tmp_path}/cloudhsm-jce.cfg with `hsmbridge configure -a ADDRESS`."
    )
    server.start()
    assert probe("held") == "CloudHSM true"
    probe.take_errors()


def test_servers_are_tried_in_turn_beginning_with_the_last_good_one(probe):
    tried = probe("failover", "abc", "c", "abc", "b", "", "a", "c")
    assert tried == "a,abc,c,cab,bca[b: dead; c: dead; a: dead],bca,abc,"
    assert probe.take_errors().count("Connections go to") == 4


@pytest.fixture(scope="module")
def foreign(pristine_home: Path) -> Iterator[Server]:
    """A server with another CA."""
    with short_copy(pristine_home) as home:
        yield Server(home, home.parent / "client")


def test_foreign_ca_is_refused_on_both_sides(server, foreign, probe, tmp_path):
    config = tmp_path / "own.cfg"
    files = shutil.copytree(foreign.client, tmp_path / "client")
    server.configure(tmp_path, "-a", server.address, "--config", config, files=files)
    probe("set", "hsmbridge.config", config)
    message = probe.refuses("default")
    assert "PKIX path" in message
    assert f"with `hsmbridge configure --config {config} --hsm-ca-cert ca.crt`.\n" in message
    shutil.copy(server.client / "ca.crt", files)
    message = probe.refuses("default")
    assert "unknown_ca" in message or "it may not accept the client's certificate" in message
    assert f"--config {config} --server-client-cert-file client.crt --server-client-key-file client.key`.\n" in message


def test_disabled_servers_do_not_fall_back_to_the_home(server, tmp_path, probe):
    server.configure(tmp_path, "-a", server.address, "--cluster-id", "blue")
    path = tmp_path / "cloudhsm-jce.cfg"
    settings = json.loads(path.read_text())
    settings["clusters"][0]["cluster"]["servers"][0]["enable"] = False
    path.write_text(json.dumps(settings))
    for command in (("default",), ("configured", "blue", "", "")):
        message = probe.refuses(*command, kind=IO_EXCEPTION)
        assert f'In the configuration file {path} all servers of the cluster blue have "enable": false.' in message


def test_a_file_that_was_never_configured_fails_as_with_aws(server, tmp_path, probe):
    server.configure(tmp_path, "-a", server.address)
    path = tmp_path / "cloudhsm-jce.cfg"
    settings = json.loads(path.read_text())
    settings["clusters"][0]["cluster"]["servers"][0]["hostname"] = "%%HSM_IP_ADDRESS%%"
    path.write_text(json.dumps(settings))

    assert probe.refuses("default", kind="com.amazonaws.cloudhsm.jce.jni.exception.InternalException") == (
        "Unexpected error with the Provider: Config key hostname has invalid value %%HSM_IP_ADDRESS%%: "
        f"{path} names no HSM. Write the address with `hsmbridge configure --config {path} -a ADDRESS`."
    )
    server.configure(tmp_path, "--config", str(path), "-a", server.address)
    assert probe("default") == "CloudHSM true"


def test_server_that_refuses_the_client_is_skipped(server, foreign, probe, tmp_path):
    """The refusal comes after the handshake."""
    files = shutil.copytree(server.client, tmp_path / "client")
    (files / "ca.crt").write_text((files / "ca.crt").read_text() + (foreign.client / "ca.crt").read_text())
    server.configure(tmp_path, "-a", foreign.address, server.address, files=files)
    assert probe("default") == "CloudHSM true"
    assert f"Connections go to the server {server.address} now." in probe.take_errors()
