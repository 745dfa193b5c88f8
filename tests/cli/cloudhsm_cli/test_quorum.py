"""``quorum token-sign`` and trust anchors; test_tutorials_quorum has the usual use of approvals."""

import pytest

from cli.quorum_steps import PASSWORD, approvers, new_token
from support.cli.command import Cli


def test_unsigned_foreign_or_deleted_token_is_refused(cli, tmp_path):
    cli.ok(f"user create --username officer1 --role admin --password {PASSWORD}")
    with approvers(cli.home, tmp_path, "admin", "officer1") as (admin, other):
        admin.done("quorum token-sign set-quorum-value --value 2 --service quorum")
        change = "quorum token-sign set-quorum-value --value 2 --service user --approval"
        assert "No token signatures provided" in admin.refused(f"{change} {new_token(admin, tmp_path, 'quorum')}")
        approved = f"{change} {new_token(admin, tmp_path, 'quorum', 'admin', 'officer1')}"
        assert "Quorum Failed" in other.refused(approved)
        assert other.done("quorum token-sign delete --scope all") == "Deletion of quorum token(s) successful"
        assert "Invalid username-signature pair" in admin.refused(approved)


def test_timeout_that_is_not_given_is_unchanged(cli):
    assert cli.ok("quorum token-sign set-timeout --generated 300") == "Set token timeout successful"
    assert cli.ok("quorum token-sign list-timeouts") == {"generated": 300, "approved": 600}
    assert "86401" in cli.refused("quorum token-sign set-timeout --approved 86401")
    cli.usage_error("quorum token-sign set-timeout")


@pytest.mark.parametrize("service", ["key-usage", "user --filter attr.label=k"])
def test_filter_is_required_for_key_services_only(cli, tmp_path, service):
    cli.usage_error(f"quorum token-sign generate --token {tmp_path}/token --service {service}")
    assert not (tmp_path / "token").exists()


def test_trust_anchor_missing_on_one_hsm_is_repaired(cli, stock):
    register = f"cluster mtls register-trust-anchor --path {stock}/ca.pem"
    for command in ("cluster add-hsm", "cluster stop-hsm 127.0.1.1", register, "cluster start-hsm 127.0.1.1"):
        cli.ok(command)
    (anchor,) = cli.ok("cluster mtls list-trust-anchors")["trust_anchors"]
    assert anchor["cluster-coverage"] == "inconsistent"
    assert cli.ok(register)["trust_anchor"] == anchor | {"cluster-coverage": "full"}


def test_mtls_commands_print_what_cloudhsm_cli_prints(cli, stock):
    anchor = cli.ok(f"cluster mtls register-trust-anchor --path {stock}/ca.pem")["trust_anchor"]
    assert list(anchor) == ["certificate-reference", "certificate", "cluster-coverage"]
    assert anchor["certificate-reference"] == "0x01"
    assert anchor["certificate"][:27] == "-----BEGIN CERTIFICATE-----"
    assert Cli(cli.home, {}).ok("cluster mtls list-trust-anchors") == {"trust_anchors": [anchor]}
    assert Cli(cli.home, {}).ok("cluster mtls get-enforcement") == {"mtls-enforcement-level": "none"}

    enforce = "cluster mtls set-enforcement --level"
    deregister = "cluster mtls deregister-trust-anchor --certificate-reference"
    assert "Current connection must be mtls to set this enforcement." in cli.refused(f"{enforce} cluster")
    assert cli.ok(f"{enforce} none") == {"message": "Mtls enforcement level set to None successfully"}
    assert cli.ok(f"{deregister} 0x01") == {"message": "Trust anchor with reference 0x01 deregistered successfully"}
    assert "is not a certificate reference" in cli.refused(f"{deregister} one")
