"""A tree's cloudhsm-cli."""

import re

import pytest

from bridge.cli.session.login_file import write_login
from support.cli.command import ADMIN, ALICE, Cli
from support.client_trees import LOGIN, answers

_AS_ADMIN = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{ADMIN['HSMBRIDGE_ADMIN_PASSWORD']}"}
_AES = "key generate-symmetric aes --label k --key-length-bytes 32"


def test_it_does_not_use_the_kept_login_of_its_cluster(tree, cluster):
    folder = cluster.home / "clusters" / cluster.identifier
    file = folder / "env.sh"
    before = file.read_bytes()
    nobody = dict.fromkeys(LOGIN, "") | {"HSMBRIDGE_HOME": str(cluster.home)}

    file.unlink()
    write_login(file, ALICE | ADMIN)
    try:
        assert Cli(cluster.home, {}).ok("key list")
        refusal = tree.cli_refusal("key list", **nobody)
        login = tree.run("cloudhsm-cli", "interactive", stdin="login --username admin --role admin\n", **nobody)
    finally:
        file.write_bytes(before)

    assert "This command needs a login" in refusal
    assert "--password is not given" in login.stderr


def test_only_the_addresses_in_its_file_choose_the_cluster(tree, cluster, strict):
    elsewhere = {"HSMBRIDGE_HOME": str(strict.home), "HSMBRIDGE_ENDPOINT": strict.address}
    first = tree.cli("cluster hsm-info", **elsewhere)
    assert first == tree.cli(f"cluster hsm-info --cluster-id {cluster.identifier}")

    tree.configure("cli", "-a", strict.address, "--hsm-ca-cert", strict.ca)
    assert tree.cli("cluster hsm-info") != first


def test_a_file_without_identifier_serves_a_command_that_names_one(tree, cluster):
    tree.config("cli").unlink()
    tree.configure("cli", "-a", cluster.address)
    assert tree.cli(f"user list --cluster-id {cluster.identifier}")["users"]


def test_only_the_variables_of_aws_log_in(tree):
    assert "CLOUDHSM_PIN to user:password" in tree.cli_refusal("key list", CLOUDHSM_PIN="")


def test_another_file_can_be_named(tree, tmp_path):
    tree.config("cli").rename(tmp_path / "other.cfg")
    assert tree.cli("user list --config other.cfg")["users"]
    assert "cloudhsm-cli.cfg is not there" in tree.cli_refusal("user list")


def test_refusals_have_the_texts_of_aws_and_are_logged(tree):
    password = "--password another-password"
    assert tree.cli_refusal(f"cluster activate {password}") == "Cluster has already been activated"
    duplicate = tree.cli_refusal(f"user create --username alice --role crypto-user {password}", **_AS_ADMIN)
    assert duplicate.startswith("User already exists")
    token = tree.cli_refusal(f"{_AES} --attributes token=true")
    assert token == "Token key attribute cannot be supplied via optional attributes"

    calls = re.findall(r"(?m)^\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}Z ERROR \[\d+\] ([\w -]+): ", tree.log("cli"))
    assert calls == ["cluster activate", "user create", "key generate-symmetric aes"]
    assert "another-password" not in tree.log("cli")


def test_remedies_name_the_tools_of_the_tree(new_tree, strict):
    new_tree.use(strict)
    assert "`cloudhsm-cli key list` lists them" in new_tree.cli_refusal("key delete --filter attr.label=none")
    (remedy,) = re.findall(r"`(configure-cli [^`]*)`", new_tree.cli_refusal(_AES))
    new_tree.ok(*remedy.split())
    assert new_tree.cli(_AES)["key"]


@pytest.mark.parametrize(
    "line", ["init", "keys", "cluster add-hsm", "cluster backup", "user list --home .", "user list --endpoint h:1"]
)
def test_it_lacks_what_the_cli_of_aws_lacks(tree, line):
    ran = tree.run("cloudhsm-cli", *line.split())
    assert ran.returncode == 2
    assert "No such" in ran.stderr


def test_the_help_names_its_own_command(new_tree):
    text = new_tree.ok("cloudhsm-cli", "key", "list", "--help")
    assert "cloudhsm-cli key list --filter" in text
    assert "--cluster-id" in text
    assert "hsmbridge" not in text


def test_interactive_mode_has_a_login_for_each_cluster(tree, cluster, strict):
    tree.configure("cli", "add-cluster", "--cluster-id", "fips", "-a", strict.address, "--hsm-ca-cert", strict.ca)
    assert "has several clusters: choose one with --cluster-id" in tree.cli_refusal("user list")

    script = f"""
        login --username alice --role crypto-user --password {LOGIN["HSM_PASSWORD"]} --cluster-id {cluster.identifier}
        key list --cluster-id {cluster.identifier} --filter attr.label=none
        key list --cluster-id fips
        key list
        key list --cluster-id unknown
    """
    login, listed, other, unnamed, unknown = answers(tree.ok("cloudhsm-cli", "interactive", stdin=script))
    assert login["username"] == "alice"
    assert listed["total_key_count"] == 0
    assert "log in" in other.lower()
    assert "has several clusters" in unnamed
    assert "has no cluster unknown" in unknown


def test_naming_the_only_cluster_keeps_the_login(tree, cluster):
    script = f"login --username alice --role crypto-user\nkey list --cluster-id {cluster.identifier}\n"
    assert "matched_keys" in answers(tree.ok("cloudhsm-cli", "interactive", stdin=script))[1]


def test_the_strict_mode_refuses_a_second_token_on_whichever_hsm(tree):
    login = f"login --username admin --role admin --password {ADMIN['HSMBRIDGE_ADMIN_PASSWORD']}\n"
    script = login + "quorum token-sign generate --service user --token token.json\n" * 4
    _, first, *others = answers(tree.ok("cloudhsm-cli", "interactive", stdin=script, HSMBRIDGE_AS_AWS="true"))
    assert first == {"path": "token.json"}
    assert ["(second-token, documented)" in refusal for refusal in others] == [True] * 3
