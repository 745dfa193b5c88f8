"""The configure tools of a tree."""

import os
import shutil

import pytest

from bridge.cli.session.cluster_addresses import chosen_endpoint
from support.cli.command import run
from support.client_trees import COMPONENTS


def server(host: str, port: int = 2223) -> dict[str, object]:
    return {"hostname": host, "port": port, "enable": True}


@pytest.mark.parametrize("name", COMPONENTS)
def test_a_tool_writes_the_file_of_aws_and_no_other(new_tree, name):
    others = {other: new_tree.content(other) for other in COMPONENTS if other != name}
    new_tree.config(name).unlink()
    before = os.umask(0o077)
    try:
        new_tree.configure(
            name, "-a", "10.0.0.1", "10.0.0.2", CLOUDHSM_CONFIG_FILENAME="other", HSMBRIDGE_CONFIG="other"
        )
    finally:
        os.umask(before)

    cluster = {"hsm_ca_file": str(new_tree.ca), "servers": [server("10.0.0.1"), server("10.0.0.2")]}
    assert new_tree.content(name) == {
        "clusters": [{"type": "hsm1", "cluster": cluster}],
        "logging": {
            "log_type": "term" if name == "dyn" else "file",
            "log_file": f"{new_tree.root}/run/cloudhsm-{name}.log",
            "log_level": "info",
            "log_interval": "daily",
        },
    }
    assert new_tree.config(name).stat().st_mode & 0o777 == 0o644
    assert {other: new_tree.content(other) for other in others} == others


def test_calls_with_one_option_each_add_up_without_a_cluster(new_tree, tmp_path):
    for name in ("client.crt", "client.key"):
        (tmp_path / name).touch()  # a script fills them later
    new_tree.configure("pkcs11", "--disable-key-availability-check")
    new_tree.configure("pkcs11", "--server-client-cert-file", "client.crt", "--server-client-key-file", "client.key")
    new_tree.configure("pkcs11", "--enable-ecdh-without-kdf", "--enable-certificate-storage")
    new_tree.configure("pkcs11", "--log-level", "warn", "--log-file", "/missing/log")
    assert new_tree.cluster("pkcs11")["servers"] == [server("%%HSM_IP_ADDRESS%%")]

    new_tree.configure("pkcs11", "--cluster-id", "blue", "-a", "10.0.0.1")
    cluster = new_tree.cluster("pkcs11")
    assert list(cluster) == ["client_cert_path", "client_key_path", "hsm_ca_file", "cluster_id", "servers", "options"]
    assert cluster["client_key_path"] == str(tmp_path / "client.key")
    assert cluster["options"] == {
        "disable_key_availability_check": True,
        "enable_certificate_storage": True,
        "enable_ecdh_without_kdf": True,
    }
    assert new_tree.content("pkcs11")["logging"]["log_file"] == "/missing/log"


@pytest.mark.parametrize(
    ("name", "options", "message"),
    [
        ("cli", ("-a", "10.0.0.1", "-a", "10.0.0.2"), "cannot be used multiple times"),
        ("cli", ("-a10.0.0.1", "-a10.0.0.2"), "cannot be used multiple times"),
        ("jce", ("--enable-certificate-storage",), "No such option"),
        ("pkcs11", ("--enable-clear-key-extraction-in-software",), "No such option"),
        ("jce", ("--enable-implicit-import",), "No such option"),
        ("jce", ("-a", ""), "is not an address"),
    ],
)
def test_wrong_usage_changes_nothing(new_tree, name, options, message):
    before = new_tree.content(name)
    ran = new_tree.run(f"configure-{name}", *options)
    assert ran.returncode == 2
    assert message in ran.stderr
    assert new_tree.content(name) == before


def test_a_cluster_is_looked_up_at_the_endpoint(new_tree, cluster):
    variables = {name: value for name, value in cluster.variables.items() if name.startswith("AWS_")}
    new_tree.configure("jce", "--cluster-id", "another", "-a", "10.0.0.1")
    new_tree.configure("jce", "--cluster-id", cluster.identifier, **variables)
    assert new_tree.cluster("jce")["cluster_id"] == cluster.identifier
    assert new_tree.cluster("jce")["servers"] == [server("127.0.0.1", cluster.port)]

    unknown = new_tree.run("configure-jce", "--cluster-id", "cluster-bbbbbbbbbbb", **variables)
    assert unknown.returncode == 1
    assert "knows no HSM of the cluster cluster-bbbbbbbbbbb" in unknown.stderr


def test_without_an_endpoint_only_the_configured_cluster_is_known(tree, cluster):
    before = tree.content("jce")
    tree.configure("jce", "--cluster-id", cluster.identifier, "--region", "eu-west-1")
    ran = tree.run("configure-jce", "--cluster-id", "cluster-bbbbbbbbbbb")
    assert ran.returncode == 1
    assert "never asks the real AWS" in ran.stderr
    assert tree.content("jce") == before


def test_several_clusters_are_changed_with_subcommands(new_tree):
    new_tree.configure("cli", "add-cluster", "--cluster-id", "blue", "-a", "10.0.0.1")
    new_tree.configure("cli", "add-cluster", "--cluster-id", "green", "-a", "10.0.0.2")
    assert [entry["cluster"]["cluster_id"] for entry in new_tree.content("cli")["clusters"]] == ["blue", "green"]
    assert "has several clusters" in new_tree.run("configure-cli", "-a", "10.0.0.3").stderr

    new_tree.configure("cli", "remove-cluster", "--cluster-id", "blue")
    assert new_tree.cluster("cli")["hsm_ca_file"] == str(new_tree.ca)
    assert new_tree.cluster("cli")["servers"] == [server("10.0.0.2")]


def clusters_in(tree, name: str) -> list[str | None]:
    return [entry["cluster"].get("cluster_id") for entry in tree.content(name)["clusters"]]


def aws_variables(cluster) -> dict[str, str]:
    return {name: value for name, value in cluster.variables.items() if name.startswith("AWS_")}


@pytest.mark.parametrize("name", COMPONENTS)
def test_adding_the_cluster_that_a_tree_came_with_applies_only_the_options(tree, cluster, tmp_path, name):
    ca = shutil.copy(cluster.ca, tmp_path / "own.crt")
    tree.configure(name, "--disable-key-availability-check")
    expected = tree.cluster(name) | {"hsm_ca_file": str(ca)}

    tree.configure(name, "add-cluster", "--cluster-id", cluster.identifier, "--hsm-ca-cert", ca)

    assert tree.cluster(name) == expected


def test_adding_a_cluster_again_looks_it_up_again(tree, cluster):
    add = ("add-cluster", "--cluster-id", cluster.identifier, "--endpoint", cluster.url, "--region")
    tree.configure("cli", "-a", "127.0.0.1:9")

    elsewhere = tree.run("configure-cli", *add, "ap-south-1", **aws_variables(cluster))
    tree.configure("cli", *add, "us-east-1", **aws_variables(cluster))

    assert "knows no HSM of the cluster" in elsewhere.stderr
    assert "alice" in str(tree.cli("user list"))


def test_a_tree_from_a_login_learns_the_identifier_of_its_cluster(new_tree, cluster):
    """Testcontainers and Kubernetes make the tree in this way."""
    login = dict(line.split("=", 1) for line in cluster.run_here("aws", "login", "--format", "env").splitlines())
    run(new_tree.root.with_name("no-home"), login, "install-client", "--prefix", new_tree.root, "--configure")
    assert new_tree.cluster("cli")["servers"] == [server("localhost", cluster.port)]

    new_tree.configure("cli", "add-cluster", "--cluster-id", cluster.identifier, **aws_variables(cluster))

    assert clusters_in(new_tree, "cli") == [cluster.identifier]
    assert "alice" in str(new_tree.cli("user list"))


def test_a_cluster_at_another_address_is_added_beside_one_without_identifier(new_tree):
    new_tree.configure("pkcs11", "-a", "10.0.0.1")
    new_tree.configure("pkcs11", "add-cluster", "--cluster-id", "green", "-a", "10.0.0.2")
    assert clusters_in(new_tree, "pkcs11") == [None, "green"]


@pytest.mark.parametrize("is_named", [True, False])
def test_an_added_cluster_does_not_get_the_addresses_of_another(new_tree, cluster, is_named):
    tree = new_tree
    tree.configure("jce", "-a", "10.0.0.1", *(("--cluster-id", cluster.identifier) if is_named else ()))
    before = tree.content("jce")
    ran = tree.run("configure-jce", "add-cluster", "--cluster-id", "cluster-bbbbbbbbbbb")
    assert "are not known" in ran.stderr
    assert tree.content("jce") == before


@pytest.mark.parametrize("first", [(), ("add-cluster",)], ids=["configured", "added"])
def test_an_entrypoint_with_two_clusters_runs_at_every_start(tree, cluster, strict, first):
    def start() -> None:
        tree.configure("cli", *first, "--cluster-id", cluster.identifier, "--hsm-ca-cert", cluster.ca)
        second = ("--cluster-id", strict.identifier, "--hsm-ca-cert", strict.ca)
        tree.configure("cli", "add-cluster", *second, **aws_variables(strict))

    start()
    tree.use(cluster)  # as the HSM's container does at its start
    start()

    assert clusters_in(tree, "cli") == [cluster.identifier, strict.identifier]
    for each in (cluster, strict):
        assert "alice" in str(tree.cli(f"user list --cluster-id {each.identifier}"))


@pytest.mark.parametrize(
    ("endpoint", "is_asked"),
    [
        ("https://cloudhsmv2.us-east-1.amazonaws.com", False),
        ("https://cloudhsmv2.cn-north-1.amazonaws.com.cn:443/", False),
        ("https://vpce-0a1b-2c3d.cloudhsmv2.eu-west-1.vpce.amazonaws.com", False),
        ("https://cloudhsmv2.eu-west-1.api.aws", False),
        ("https://cloudhsmv2.eusc-de-east-1.amazonaws.eu", False),
        ("https://cloudhsmv2.cn-north-1.api.amazonwebservices.com.cn", False),
        ("http://cloudhsmv2.us-east-1.amazonaws.com", False),
        ("http://hsm:4566", True),
        ("http://cloudhsmv2.us-east-1.amazonaws.com:4566", True),  # an alias of the container
    ],
)
def test_an_endpoint_of_aws_is_left_out(endpoint, is_asked):
    assert chosen_endpoint(endpoint, {}) == (endpoint if is_asked else None)

    variables = {"AWS_ENDPOINT_URL_CLOUDHSM_V2": endpoint, "AWS_ENDPOINT_URL": "http://other:4566"}
    assert chosen_endpoint(None, variables) == (endpoint if is_asked else "http://other:4566")


def test_configuring_the_tree_again_restores_its_ca(tree, cluster, strict):
    tree.configure("cli", "--hsm-ca-cert", strict.ca)
    tree.use(cluster)
    assert "alice" in str(tree.cli("user list"))
