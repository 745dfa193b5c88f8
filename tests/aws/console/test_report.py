"""The console's report, its display of the strict mode, and its page of a key."""

import json
import re
from contextlib import closing
from pathlib import Path

import pytest

from aws.console.visitor import Visitor, denied, logged_in, text
from bridge.engine import Attribute, Role
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from bridge.store.disk.layout import SERVICE, set_strictness
from bridge.store.home.stored_counts import StoredCounts, read_uses
from support.aws.account import ACCOUNT, REGION
from support.aws.customer import Customer, add_alice, session_in
from support.cli.command import run
from support.engine.samples import new_aes
from support.users import PASSWORDS

REFUSED = FINDINGS["key-without-label"]
PLACE = "com.example.Signer.sign(Signer.java:42)"
MARKUP = "<img src=x>`a`\u202e"


def record(folder: Path, name: str, detail: str = "", place: str = "", times: int = 1) -> None:
    with closing(StoredCounts(folder)) as uses:
        uses.counter(Observation(name, detail, place_in(place)))[0] += times


def policy(*statements: tuple[str, str, str]) -> dict[str, object]:
    names = ("Effect", "Action", "Resource")
    return {"Version": "2012-10-17", "Statement": [dict(zip(names, each, strict=True)) for each in statements]}


def arn(cluster: str) -> str:
    return f"arn:aws:cloudhsm:{REGION}:{ACCOUNT}:cluster/{cluster}"


@pytest.fixture
def cluster(customer: Customer) -> str:
    """An active cluster with the crypto user alice."""
    identifier = customer.active_cluster()
    add_alice(customer.home(identifier))
    return identifier


def test_report_of_an_unused_home_has_nothing_to_judge(visitor):
    assert "No key was used" in visitor.read("/report")


@pytest.mark.parametrize("page", ["/report", "/clusters/{}/report"])
def test_report_shows_a_finding_with_remedy_place_and_source(customer, visitor, cluster, page):
    record(customer.home(cluster), REFUSED.name, place=PLACE)
    record(customer.home(cluster), "sign", "RSA 2048", times=1234)

    answer = visitor.get(page.format(cluster))

    assert "This would fail in production." in text(answer)
    assert f"AWS refuses 1 {REFUSED.name}" in text(answer)
    assert REFUSED.remedy.partition("`")[0] in text(answer)
    assert PLACE in text(answer)
    assert f'href="{REFUSED.source}"' in answer.text
    assert "sign RSA 2048 1,234" in text(answer)


def test_summary_counts_the_findings_under_each_heading(customer, visitor):
    for name in (REFUSED.name, "ecdsa-p1363", "gcm-iv-not-read"):
        record(customer.folder / SERVICE, name)

    summary = visitor.read("/report").partition("Clear this report")[0]

    assert "This would fail in production. AWS refuses : 2 Data that nobody can decrypt : 1" in summary


def test_report_shows_every_row_of_the_table(customer, visitor):
    for name in FINDINGS:
        record(customer.folder / SERVICE, name)

    page = visitor.read("/report")

    assert [name for name in FINDINGS if f" {name} " not in page] == []
    assert "`" not in page


def test_report_of_a_cluster_leaves_out_the_others(customer, visitor, cluster):
    record(customer.home(cluster), REFUSED.name)
    other = customer.new_cluster()

    assert "No key was used" in visitor.read(f"/clusters/{other}/report")


def test_report_has_all_places_as_text(customer, visitor, cluster):
    for number in range(5):
        record(customer.home(cluster), "any-principal", MARKUP, f"{MARKUP}{number}")

    answer = visitor.get("/report")

    assert text(answer).count("<img src=x>`a`\\u202e") == 8  # each place, and the first one and the detail twice
    assert "<img" not in answer.text


def test_report_counts_the_hsms_for_a_rate(customer, visitor, cluster):
    record(customer.home(cluster), "sign", "RSA 2048")

    assert re.search(r"sign RSA 2048 1 \d+ HSMs AWS documents this", visitor.read("/report?rate=5000"))
    assert "sign RSA 2048 1 more than 28" in visitor.read("/report?rate=999999999")


@pytest.mark.parametrize("rate", ["0", "-1", "many", "9" * 5000])
def test_wrong_rate_is_refused(visitor, rate):
    answer = visitor.get("/report", rate=rate)

    assert answer.status_code == 400
    assert "as a whole number" in text(answer)


def test_reports_need_a_login(customer, cluster):
    for page in ("/report", f"/clusters/{cluster}/report"):
        assert "Secret access key" in Visitor(customer).read(page)


def test_reports_need_the_permission_to_connect(customer, cluster):
    reader = logged_in(customer, policy=policy(("Allow", "cloudhsm:Describe*", "*")))

    for page in ("/report", f"/clusters/{cluster}/report"):
        assert "not authorized to perform: cloudhsm:Connect" in text(reader.get(page))


def test_user_of_one_cluster_sees_only_its_report(customer, cluster):
    allowed = policy(("Allow", "cloudhsm:Describe*", "*"), ("Allow", "cloudhsm:*", arn(cluster)))
    user = logged_in(customer, policy=allowed)

    assert "Operations" in user.read(f"/clusters/{cluster}/report")
    assert "not authorized" in text(user.get("/report"))


def test_user_who_is_denied_one_cluster_does_not_see_the_homes_report(customer, cluster):
    user = logged_in(customer, policy=policy(("Allow", "*", "*"), ("Deny", "cloudhsm:*", arn(cluster))))

    assert "explicit deny" in text(user.get("/report"))


def test_administrator_of_another_account_sees_neither_report(customer, cluster):
    stranger = logged_in(customer, account="444455556666")

    assert stranger.get("/report").status_code == 403
    assert stranger.get(f"/clusters/{cluster}/report").status_code == 404


def names_in(folder: Path) -> set[str]:
    """Return the names of what a folder's own counts have."""
    return {each.name for each in read_uses(folder)}


def test_clearing_the_homes_report_clears_all_of_it(customer, visitor, cluster):
    record(customer.home(cluster), REFUSED.name)
    record(customer.folder / SERVICE, "any-principal")

    page = text(visitor.submit("/report", "clear"))

    assert "You cleared the report." in page
    assert "No key was used" in page
    assert not collect(customer.folder)


@pytest.mark.parametrize("is_of_init", [True, False])
def test_clearing_a_clusters_report_leaves_the_rest(home, is_of_init):
    customer = Customer(home)
    (of_init,) = customer.hsm.homes.all()
    other = customer.active_cluster()
    folders = {of_init: home, other: customer.home(other), "api": home / SERVICE}
    for folder in folders.values():
        record(folder, REFUSED.name)
    cleared = of_init if is_of_init else other

    answer = logged_in(customer).submit(f"/clusters/{cleared}/report", "clear")

    assert "You cleared the report." in text(answer)
    assert REFUSED.name not in text(answer)
    assert [name for name, folder in folders.items() if REFUSED.name not in names_in(folder)] == [cleared]


@pytest.mark.parametrize("action", ["cloudhsm:ModifyCluster", "cloudhsm:Connect"])
@pytest.mark.parametrize("page", ["/report", "/clusters/{}/report"])
def test_clearing_needs_to_see_and_to_modify_each_cluster(customer, cluster, page, action):
    record(customer.home(cluster), REFUSED.name)
    user = denied(customer, action, Resource=arn(cluster))

    answer = user.submit(page.format(cluster), "clear")

    assert f"not authorized to perform: {action}" in text(answer)
    assert "Clear report" not in text(answer)
    assert REFUSED.name in names_in(customer.home(cluster))


def test_clearing_needs_a_form_of_this_login(customer, visitor, cluster):
    record(customer.home(cluster), REFUSED.name)

    assert visitor.post("/report", {"do": "clear", "token": "old"}).status_code == 403
    assert REFUSED.name in visitor.read("/report?do=clear")


def test_administrator_of_another_account_clears_neither_report(customer, cluster):
    record(customer.home(cluster), REFUSED.name)
    stranger = logged_in(customer, account="444455556666")

    assert stranger.submit("/report", "clear").status_code == 403
    assert stranger.submit(f"/clusters/{cluster}/report", "clear").status_code == 404
    assert REFUSED.name in names_in(customer.home(cluster))


@pytest.mark.parametrize(
    ("strictness", "words"), [(Strictness.OFF, "off"), (Strictness.ON, "on"), (Strictness.LIMITS, "on, with limits")]
)
def test_every_page_shows_the_strict_mode(customer, visitor, strictness, words):
    customer.api.findings.strictness = lambda: strictness

    for page in ("/", "/kms", "/report", "/missing"):
        assert f">Strict mode: {words}<" in visitor.get(page).text


def test_pages_of_a_stricter_cluster_show_its_mode(customer, visitor, cluster):
    set_strictness(customer.home(cluster), Strictness.ON)

    assert ">Strict mode: on<" in visitor.get(f"/clusters/{cluster}").text
    assert ">Strict mode: off<" in visitor.get("/").text


def log_in_to(visitor: Visitor, cluster: str, name: str) -> str:
    """Log in to a cluster as a crypto user, and return the page of its keys."""
    password = PASSWORDS[name].decode()
    return visitor.submit(f"/clusters/{cluster}/users", "log-in", role="crypto-user", name=name, password=password).text


def test_key_has_the_attributes_that_the_command_prints(customer, visitor, cluster):
    login = {"HSM_USER": "alice", "HSM_PASSWORD": PASSWORDS["alice"].decode()}
    labels = ("--public-label", "public", "--private-label", "private")
    made = run(customer.home(cluster), login, "key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", *labels)
    listing = log_in_to(visitor, cluster, "alice")

    pair = json.loads(made.stdout)["data"]
    assert len(pair) == 2
    for key in pair.values():
        (link,) = re.findall(rf'href="([^"]+/keys/{key["key-reference"]})"', listing)
        shown = text(visitor.http.get(link)).partition("Attributes ")[2].partition(" All keys")[0]
        printed = [f"{name} {json.dumps(value)}" for name, value in key["attributes"].items()]
        assert shown == " ".join(printed).replace('"', "")


def test_key_shows_its_label_and_templates_as_text(customer, visitor, cluster):
    with session_in(customer.home(cluster), "alice") as session:
        handle = new_aes(session, TOKEN=True, LABEL=MARKUP, WRAP_TEMPLATE=((Attribute.LABEL, "<b>inner"),))
    log_in_to(visitor, cluster, "alice")

    answer = visitor.get(f"/clusters/{cluster}/keys/{handle:#x}")

    assert "label <img src=x>`a`\\u202e" in text(answer)
    assert "wrap-template label <b>inner" in text(answer)
    assert "<img" not in answer.text
    assert "<b>" not in answer.text


def test_key_is_shown_only_to_a_login_that_sees_it(customer, visitor, cluster):
    with session_in(customer.home(cluster), "alice") as session:
        handle = new_aes(session, TOKEN=True, LABEL="payments")
    with session_in(customer.home(cluster), "admin") as admin:
        admin.create_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    page = f"/clusters/{cluster}/keys/{handle:#x}"

    assert "Log in to the cluster" in visitor.read(page)

    log_in_to(visitor, cluster, "bob")
    answer = visitor.get(page)
    assert answer.status_code == 404
    assert "payments" not in answer.text


@pytest.mark.parametrize("reference", ["payments", "-1", "f" * 17])
def test_wrong_key_reference_is_refused(visitor, cluster, reference):
    log_in_to(visitor, cluster, "alice")

    answer = visitor.get(f"/clusters/{cluster}/keys/{reference}")

    assert "is not a key reference" in text(answer)
