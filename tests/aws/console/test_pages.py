"""The console's pages for clusters, backups, users, logs and metrics."""

import json
import re
import time
from base64 import b64decode, b64encode
from contextlib import closing
from datetime import UTC, timedelta
from html import unescape
from unittest.mock import Mock

import pytest
from httpx2 import Response
from markupsafe import escape

from aws.console.visitor import logged_in, text
from bridge.aws.cloudhsm import REALISTIC
from bridge.aws.cloudhsm.resource_records import PORT
from bridge.aws.console.users import _describe_extraction
from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, ObjectClass, Role
from support.aws.account import DAY, REGION
from support.aws.customer import ADMIN_PASSWORD, Customer, add_alice, session_in
from support.call_counts import at_most_calls
from support.cli.command import ALICE, Cli
from support.engine.approvers import key_of, pem, signed
from support.engine.samples import new_aes


def test_cluster_is_created_and_initialized_with_forms(customer, visitor):
    assert f"There is no cluster in {REGION}" in visitor.read("/")
    fields = {"type": "hsm2m.medium", "mode": "NON_FIPS", "days": "30", "name": "payments"}
    fields["subnet"] = ["subnet-11111111", "subnet-22222222"]
    cluster = visitor.submit("/create", "create", **fields).url.path.rpartition("/")[2]
    page = f"/clusters/{cluster}"
    assert f"{cluster} payments" in visitor.read("/")
    assert "create the first HSM" in visitor.read(page)
    created = text(visitor.submit(page, "create-hsm", zone=f"{REGION}b"))
    assert "You created hsm-" in created
    request = visitor.get(f"{page}/certificates/ClusterCsr")
    assert request.headers["content-disposition"] == f'attachment; filename="{cluster}_ClusterCsr.csr"'
    files = {"signed": customer.authority.sign(request.text), "anchor": customer.authority.certificate}
    assert "Next: activate the cluster" in text(visitor.submit(page, "initialize", files))
    described = customer.described(cluster)
    assert described["State"] == "INITIALIZED"
    assert described["Hsms"][0]["AvailabilityZone"] == f"{REGION}b"
    assert described["BackupRetentionPolicy"]["Value"] == "30"


@pytest.mark.parametrize(
    ("variables", "command"),
    [
        ((), "hsmbridge"),
        (("KUBERNETES_SERVICE_HOST",), "hsmbridge"),
        (("HSMBRIDGE_CONTAINER",), "docker exec hsm hsmbridge"),
        (("HSMBRIDGE_CONTAINER", "KUBERNETES_SERVICE_HOST"), "kubectl exec deploy/hsm -- hsmbridge"),
    ],
)
def test_login_page_shows_commands_for_its_environment(visitor, monkeypatch, variables, command):
    for name in ("HSMBRIDGE_CONTAINER", "KUBERNETES_SERVICE_HOST"):
        monkeypatch.delenv(name, raising=False)
    for name in variables:
        monkeypatch.setenv(name, "1")
    visitor.http.cookies.clear()
    page = visitor.http.get("/console/login?code=old").text
    assert re.findall(r"<code>([^<]*hsmbridge) aws", page) == 3 * [command]


def test_container_shows_a_configuration_for_programs(customer, visitor, monkeypatch):
    cluster = customer.active_cluster()
    page = f"/clusters/{cluster}"
    assert "hsmbridge configure --cluster-id" in visitor.read(page)
    monkeypatch.setenv("HSMBRIDGE_CONTAINER", "1")
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    ((place, _, record),) = customer.records.scan("cluster")
    customer.records.put("cluster", place, cluster, record | {PORT: 2224})
    (config,) = re.findall(r'\{"clusters".*\}', visitor.read(page))
    (server,) = json.loads(config)["clusters"][0]["cluster"]["servers"]
    assert server == {"hostname": customer.described(cluster)["Hsms"][0]["EniIp"], "port": 2224}
    assert "docker exec hsm hsmbridge aws login prints the passwords" in visitor.read(f"{page}/users")
    users = visitor.submit(f"{page}/users", "log-in", role="admin", name="admin", password=ADMIN_PASSWORD.decode())
    assert "docker exec -it hsm hsmbridge key generate-symmetric" in text(users)


def test_hsms_and_clusters_are_deleted(customer, visitor):
    cluster = customer.new_cluster()
    hsm = customer.add_hsm(cluster)["HsmId"]
    page = f"/clusters/{cluster}"
    refused = visitor.submit(page, "delete")
    assert refused.status_code == 400
    assert "still contains HSMs" in text(refused)
    visitor.submit(page, "delete-hsm", hsm=hsm)
    assert "has no HSM" in visitor.read(page)
    visitor.submit(page, "delete")
    assert customer.cloudhsm.describe_clusters()["Clusters"] == []


def test_form_keeps_its_input_after_an_error(visitor):
    fields = {"type": "hsm2m.medium", "mode": "FIPS", "days": "5", "name": "ledger", "subnet": "subnet-11111111"}
    refused = visitor.submit("/create", "create", **fields)
    assert "7 to 379 DAYS" in text(refused)
    assert 'value="ledger"' in refused.text
    assert 'value="FIPS" required checked' in refused.text


@pytest.mark.parametrize("typed", ["<script>alert(1)</script>", '"><img src=x>', "' onfocus='x"])
def test_input_is_escaped(visitor, typed):
    refused = visitor.submit("/create", "create", type="hsm2m.medium", name=typed, subnet="subnet-11111111")
    assert "Tags have letters, digits" in text(refused)
    assert f'value="{escape(typed)}"' in refused.text
    listed = visitor.get("/backups", cluster=typed)
    assert f"Backups of {typed} " in text(listed)
    assert typed not in refused.text + listed.text


def test_errors_have_no_member_names_or_patterns(customer, visitor):
    cluster = customer.new_cluster()
    customer.add_hsm(cluster)
    page = f"/clusters/{cluster}"
    signed = customer.authority.certificate
    refusals = {
        "Choose a subnet": visitor.submit("/create", "create", type="hsm2m.medium", mode="FIPS", days="30"),
        "Choose a file in PEM": visitor.submit(page, "initialize", signed="\x00\x01", anchor=""),
        "The cluster certificate is not for this": visitor.submit(page, "initialize", signed=signed, anchor=signed),
        "has a value that AWS does not accept": visitor.submit(page, "delete-hsm", hsm="mine"),
        "There is no backup mine": visitor.get("/backups/mine"),
    }
    for message, answer in refusals.items():
        assert message in text(answer)
        assert not re.search("pattern|constraint|SignedCert|Invalid", text(answer))


def test_nested_form_of_a_stranger_is_handled_quickly(visitor):
    nested = "".join(f"--b{n}\r\nContent-Type: multipart/mixed; boundary=b{n + 1}\r\n\r\n" for n in range(100))
    kind = {"Content-Type": "multipart/form-data; boundary=b0"}
    visitor.http.cookies.clear()
    for body, status in ((nested + "\n" * 100_000, 200), ("--b0\r\n" * 1000, 400)):
        with at_most_calls(100_000):
            assert visitor.http.post("/console/", content=body, headers=kind).status_code == status


def test_tags_are_added_and_removed(customer, visitor):
    cluster = customer.new_cluster()
    page = f"/clusters/{cluster}"
    assert "aws:" in text(visitor.submit(page, "tag", key="aws:x", value="1"))
    tagged = visitor.submit(page, "tag", key="my\u2028team", value="a @ b")
    assert customer.described(cluster)["TagList"] == [{"Key": "my\u2028team", "Value": "a @ b"}]
    assert "my\\u2028team a @ b" in text(tagged)
    (key,) = re.findall(r'name="key" value="([^"]+)"', tagged.text)
    visitor.submit(page, "untag", key=key)
    assert customer.described(cluster)["TagList"] == []


@pytest.mark.parametrize(("path", "missing"), [("clusters/cluster-aaaaaaaaaaa", "cluster"), ("keys", "such page")])
def test_missing_resource_or_page_is_a_404(visitor, path, missing):
    answer = visitor.get(f"/{path}")
    assert answer.status_code == 404
    assert f"There is no {missing}" in text(answer)


def test_backups_are_kept_copied_deleted_and_restored(customer, visitor):
    cluster = customer.active_cluster()
    (backup,) = customer.backups()
    name = backup["BackupId"]
    end = f"{backup['CreateTimestamp'].astimezone(UTC) + timedelta(days=90):%Y-%m-%d %H:%M} UTC"
    assert end in visitor.read(f"/backups?cluster={cluster}")
    assert "There is no backup" in visitor.read("/backups?cluster=cluster-aaaaaaaaaaa")
    page = f"/backups/{name}"
    assert f"Expires {end}" in visitor.read(page)
    assert "Expires never" in text(visitor.submit(page, "keep", forever="yes"))
    assert customer.backups()[0]["NeverExpires"]
    assert "The copy is in us-west-2" in text(visitor.submit(page, "copy", to="us-west-2"))
    (copy,) = customer.client("cloudhsmv2", "us-west-2").describe_backups()["Backups"]
    assert copy["SourceBackup"] == name
    assert "Pending deletion" in text(visitor.submit(page, "delete"))
    assert "Ready" in text(visitor.submit(page, "restore"))
    fields = {"type": "hsm2m.medium", "source": name, "days": "90", "subnet": "subnet-11111111"}
    clone = visitor.submit(f"/create?backup={name}", "create", **fields)
    assert f"Created from {name}" in text(clone)


def test_users_and_keys_are_managed_after_a_login_to_the_cluster(customer, visitor):
    cluster = customer.new_cluster()
    page = f"/clusters/{cluster}/users"
    assert "when the cluster is active" in visitor.read(page)
    customer.add_hsm(cluster)
    customer.initialize(cluster)
    differ = visitor.submit(f"/clusters/{cluster}", "activate", password="first-password", again="another")
    assert "two passwords differ" in text(differ)
    first = visitor.submit(f"/clusters/{cluster}", "activate", password="first-password", again="first-password")
    assert re.findall(r"<option[^>]*>([a-z-]+)</option>", first.text.partition("<main")[2]) == ["admin"]
    wrong = visitor.submit(page, "log-in", role="admin", name="admin", password="wrong-password")
    assert wrong.status_code == 400
    assert "first-password" not in wrong.text
    content = text(visitor.submit(page, "log-in", role="admin", name="admin", password="first-password"))
    assert "logged in as admin admin" in content
    assert "admin sees no keys. Crypto users create keys" in content
    visitor.submit(page, "create-user", role="crypto-user", name="alice", password="alice-password")
    with session_in(customer.home(cluster), "alice") as session:
        new_aes(session, TOKEN=True, LABEL="<b>pay\u202ements\x07")
    assert "<b>pay\\u202ements\\u0007 AES 256, secret key alice" in visitor.read(page)
    assert "Action" not in visitor.read(page).partition("Can leave the HSM")[2]
    assert "admin sees no key with exactly" in visitor.read(f"{page}?label=ledger")
    owner = visitor.submit(page, "delete-user", role="crypto-user", name="alice")
    assert "owns 1 keys" in text(owner)
    visitor.submit(page, "log-in", role="crypto-user", name="alice", password="alice-password")
    (reference,) = re.findall(r'name="key" value="(\w+)"', visitor.get(page).text)
    assert "alice sees no keys" in text(visitor.submit(page, "delete-key", key=reference))
    assert "not a key reference" in text(visitor.submit(page, "delete-key", key="payments"))
    visitor.submit(page, "log-in", role="admin", name="admin", password="first-password")
    assert "alice is deleted" in text(visitor.submit(page, "delete-user", role="crypto-user", name="alice"))
    visitor.submit(page, "log-out")
    assert "Log in to the cluster" in visitor.read(page)
    late = visitor.submit(page, "create-user", role="crypto-user", name="bob", password="bobs-password")
    assert "has ended" in text(late)


def test_keys_show_whether_they_can_leave_the_hsm(customer, visitor):
    cluster = customer.active_cluster()
    add_alice(customer.home(cluster))
    with session_in(customer.home(cluster), "alice") as session:
        new_aes(session, TOKEN=True, LABEL="data", EXTRACTABLE=True)
        new_aes(session, TOKEN=True, LABEL="guarded", EXTRACTABLE=True, WRAP_WITH_TRUSTED=True)
        master = new_aes(session, TOKEN=True, LABEL="master", EXTRACTABLE=False)
    pair = "key generate-asymmetric-pair ec --curve secp256r1 --public-label a --private-label b"
    Cli(customer.folder, ALICE).ok(f"{pair} --cluster-id {cluster}")

    login = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}
    content = text(visitor.submit(f"/clusters/{cluster}/users", "log-in", **login))

    assert "data AES 256, secret key alice Yes: extractable" in content
    assert "guarded AES 256, secret key alice Only wrapped by a trusted key" in content
    assert "master AES 256, secret key alice No: not extractable" in content
    assert "public key alice Yes: public" in content
    assert "Can leave the HSM No: not extractable" in visitor.read(f"/clusters/{cluster}/keys/{master:x}")


def test_key_with_a_quorum_leaves_the_hsm_only_with_approvals():
    attributes = {Attribute.CLASS: ObjectClass.SECRET_KEY, Attribute.EXTRACTABLE: True}
    key = Mock(attributes=attributes, quorum=Mock(manage=2))

    assert _describe_extraction(key) == "Yes: extractable, with 2 approvals"


def test_login_with_a_second_factor(customer, visitor):
    cluster = customer.active_cluster()
    key = key_of("admin")
    with session_in(customer.home(cluster), "admin") as admin:
        admin.change_mfa(Role.ADMIN, "admin", ADMIN_PASSWORD, pem(key), signed(key, admin.mfa_token()))
    page = f"/clusters/{cluster}/users"
    fields = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}

    def signature(answer: Response) -> str:
        (digest,) = re.findall(r"echo (\S+) \|", unescape(answer.text))
        return b64encode(signed(key, b64decode(digest))).decode()

    assert "second factor" in text(visitor.submit(page, "log-in", **fields))
    first = signature(visitor.submit(page, "second-factor"))
    wrong = visitor.submit(page, "log-in", **fields | {"password": "wrong-password"}, signature=first)
    assert "Wrong password" in text(wrong)
    assert "Wrong password" in text(visitor.submit(page, "log-in", **fields, signature=first))
    again = visitor.submit(page, "log-in", **fields, signature="none!")
    assert "cannot be read" in text(again)
    content = text(visitor.submit(page, "log-in", **fields, signature=signature(again)))
    assert "logged in as admin admin" in content
    assert "A new password removes the second factor" in content
    visitor.submit(page, "log-out")
    assert "signature is too old" in text(visitor.submit(page, "log-in", **fields, signature=first))


def test_hsm_type_is_changed_and_rolled_back(customer, visitor):
    types = re.findall(r'value="(hsm.*)" required( \w+)', visitor.get("/create").text)
    assert types == [("hsm1.medium", " disabled"), ("hsm2m.medium", " checked")]
    cluster = customer.active_cluster()
    page = f"/clusters/{cluster}"
    assert "Change the type" not in visitor.read(page)
    customer.make_old(cluster)
    assert "Change to hsm2m.medium" in visitor.read(page)
    assert "Change to hsm1.medium" in text(visitor.submit(page, "change-type", type="hsm2m.medium"))
    assert "Change to hsm2m.medium" in text(visitor.submit(page, "change-type", type="hsm1.medium"))
    visitor.submit(page, "change-type", type="hsm2m.medium")
    customer.clock.move(DAY)
    assert "Change the type" not in visitor.read(page)


def test_pages_show_that_the_clock_was_moved(customer, visitor):
    customer.clock.now = time.time()
    assert "was moved to" not in visitor.read("/")
    customer.clock.move(DAY)
    assert "was moved to" in visitor.read("/")


def test_audit_log_is_searched(customer, visitor):
    cluster = customer.new_cluster()
    page = f"/clusters/{cluster}/log"
    assert "No matches in the last hour" in visitor.read(page)
    customer.add_hsm(cluster)
    with closing(Cluster(customer.home(cluster))) as opened, pytest.raises(HsmError):
        opened.open_session().login(Role.CRYPTO_USER, "mallory", b"a-password")
    assert "Opcode : CN_LOGIN" in visitor.read(f"{page}?search=CN_LOGIN+refused&last=day")
    assert "Opcode : CN_LOGIN" in visitor.read(f"{page}?after={'9' * 5000}")
    assert "No matches" in visitor.read(f"{page}?search=mallory")


def test_audit_log_marks_and_selects_refusals(customer, visitor):
    cluster = customer.active_cluster()
    page = f"/clusters/{cluster}/log"
    visitor.submit(f"/clusters/{cluster}/users", "log-in", role="admin", name="admin", password="wrong-password")
    with session_in(customer.home(cluster), "admin") as admin, pytest.raises(HsmError):
        admin.create_user(Role.ADMIN, "admin", ADMIN_PASSWORD)

    everything = visitor.read(page)
    assert "admin Refused RET_USER_LOGIN_FAILURE" in everything
    assert everything.count("Refused") == 2

    refusals = visitor.read(f"{page}?refusals=on")
    assert sorted(re.findall(r"Opcode : (\w+)", refusals)) == ["CN_CREATE_CO", "CN_LOGIN"]
    assert visitor.read(f"{page}?refusals=on&search=CN_LOGIN").count("Opcode") == 1


def test_audit_log_starts_with_the_newest_events(customer, visitor):
    cluster = customer.active_cluster()
    with closing(Cluster(customer.home(cluster))) as opened:
        session = opened.open_session()
        for _ in range(110):
            with pytest.raises(HsmError):
                session.login(Role.CRYPTO_USER, "nobody", b"a-password")
    pages = "".join(visitor.pages(f"/clusters/{cluster}/log"))
    numbers = [int(number, 16) for number in re.findall(r"Sequence No : 0x(\w+)", pages)]
    assert len(numbers) > 110
    assert numbers == list(range(len(numbers)))[::-1]


def test_metrics_are_plotted(customer, visitor):
    cluster = customer.active_cluster()
    page = visitor.get(f"/clusters/{cluster}/metrics?last=day")
    assert "Keys 0 " in text(page)
    assert page.text.count("<polyline") == 4


def test_page_refreshes_while_a_state_changes(tmp_path):
    customer = Customer(tmp_path, delays=REALISTIC)
    browser = logged_in(customer)
    cluster = customer.new_cluster(TagList=[{"Key": "team", "Value": "blue"}])
    page = f"/clusters/{cluster}"

    def require(*, changing: bool) -> None:
        content = browser.get(page).text
        # A refresh would lose typed input and opened sections.
        for field in ('name="days"', "<details", 'id="step"'):
            assert (field in content) is not changing
        assert ('http-equiv="refresh"' in content) is changing

    require(changing=True)
    customer.clock.move(REALISTIC.create_cluster)
    require(changing=False)
    customer.add_hsm(cluster)
    require(changing=True)
    customer.clock.move(REALISTIC.create_hsm)
    require(changing=False)
    customer.initialize(cluster)
    customer.clock.move(REALISTIC.initialize)
    require(changing=False)
    browser.submit(f"/clusters/{cluster}", "activate", password="first-password", again="first-password")
    require(changing=True)
    customer.clock.move(REALISTIC.activate)
    assert "refresh" not in browser.get(page).text
