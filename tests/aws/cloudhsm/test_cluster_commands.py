"""``hsmbridge`` commands for clusters that were created through AWS's API."""

import json
from ipaddress import ip_address, ip_network

import pytest
from cryptography import x509

from support.aws.customer import Customer
from support.cli.command import answer, refusal, run


@pytest.fixture
def cluster(customer: Customer) -> str:
    """A cluster with one HSM."""
    return customer.active_cluster()


def servers(customer: Customer, *files: str) -> list[list[str]]:
    """Return the addresses in configuration files."""
    contents = [json.loads((customer.folder / file).read_text()) for file in files]
    return [[server["hostname"] for server in each["clusters"][0]["cluster"]["servers"]] for each in contents]


def test_configuration_follows_the_hsms(customer, cluster):
    configure = ["configure", "--cluster-id", cluster]
    answer(run(customer.folder, {}, *configure))
    old = customer.described(cluster)["Hsms"][0]
    new = customer.add_hsm(cluster, "b")
    customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=old["HsmId"])
    assert len(customer.described(cluster)["Hsms"]) == 1
    answer(run(customer.folder, {}, *configure, "--default-retry-mode", "off"))
    assert servers(customer, "cloudhsm-jce.cfg", "cloudhsm-pkcs11.cfg") == [[new["EniIp"]]] * 2
    answer(run(customer.folder, {}, *configure, "-a", "127.0.0.1"))
    assert servers(customer, "cloudhsm-jce.cfg") == [["127.0.0.1"]]


def test_added_hsm_gets_a_subnet_and_a_backup(customer, cluster):
    before = len(customer.backups())
    addresses = [], ["--address", "10.0.1.5"]
    added = [answer(run(customer.folder, {}, "cluster", "add-hsm", *address))["hsm"] for address in addresses]
    networks = {each["SubnetId"]: each["CidrBlock"] for each in customer.client("ec2").describe_subnets()["Subnets"]}
    hsms = {hsm["HsmId"]: hsm for hsm in customer.described(cluster)["Hsms"]}
    assert len({hsm["SubnetId"] for hsm in hsms.values()}) == 2
    first, second = (hsms[each["hsm-id"]] for each in added)
    assert first["EniIp"] == added[0]["address"]
    assert ip_address(first["EniIp"]) in ip_network(networks[first["SubnetId"]])
    assert second["EniIp"] == "10.0.1.5"
    assert len(customer.backups()) == before + 2
    assert "not in the subnet" in refusal(run(customer.folder, {}, "cluster", "add-hsm", "--address", "127.0.1.9"))
    assert len(customer.backups()) == before + 2


def test_uninitialized_cluster_cannot_be_activated(customer):
    cluster = customer.new_cluster()
    customer.add_hsm(cluster)
    script = b"loginHSM PRECO admin password\nchangePswd PRECO admin a-new-password\ny\nA\n"
    result = run(customer.folder, {}, "cloudhsm_mgmt_util", "--cluster-id", cluster, stdin=script)
    assert "changePswd failed: HSM Error: The cluster has not been initialized" in result.stdout
    assert "has not yet been fully activated" in refusal(run(customer.folder, {}, "cluster", "add-hsm"))


def test_get_cert_returns_the_hsms_certificates(customer, cluster, tmp_path):
    files = {kind: tmp_path / f"{kind}.crt" for kind in (1, 2, 4, 8, 16)}
    script = ["server 0", *(f"getCert {file} {kind}" for kind, file in files.items())]
    result = run(customer.folder, {}, "cloudhsm_mgmt_util", "--cluster-id", cluster, stdin="\n".join(script).encode())
    assert result.stdout.count("getCert Success") == 5
    assert files[4].read_text() == customer.authority.certificate
    assert files[8].read_text() == customer.described(cluster)["Certificates"]["ClusterCertificate"]
    maker, hardware, hsm, signed = (x509.load_pem_x509_certificate(files[kind].read_bytes()) for kind in (1, 2, 16, 8))
    hardware.verify_directly_issued_by(maker)
    hsm.verify_directly_issued_by(hardware)
    assert hsm.public_key() == signed.public_key()


def test_removed_hsm_leaves_a_backup_and_its_log(customer, cluster):
    added = customer.add_hsm(cluster)
    before = len(customer.backups())
    answer(run(customer.folder, {}, "cluster", "remove-hsm", added["EniIp"]))
    assert len(customer.described(cluster)["Hsms"]) == 1
    assert len(customer.backups()) == before + 1
    streams = customer.client("logs").describe_log_streams(logGroupName=f"/aws/cloudhsm/{cluster}")["logStreams"]
    assert added["HsmId"] in {stream["logStreamName"] for stream in streams}
