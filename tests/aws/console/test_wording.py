"""Refused forms keep their input, and messages, lists and charts say what they mean."""

import re

import pytest

from aws.console.visitor import Visitor, denied, logged_in, text
from aws.kms.calls import new_key
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.console.responses import _with_code
from bridge.engine import Role
from support.aws.account import ACCOUNT, REGION
from support.aws.customer import ADMIN_PASSWORD, add_alice, session_in
from support.engine.samples import new_aes
from support.users import PASSWORDS

TYPED = ' "<b>x'
KEPT = 'value=" &#34;&lt;b&gt;x"'
PASSWORD = "tiny"


def form_in(page: str, do: str) -> str:
    """Return the first form with this action, from there to its end."""
    return page.partition(f'name="do" value="{do}"')[2].partition("</form>")[0]


def test_refused_forms_of_resources_keep_their_input(customer):
    cluster = f"/clusters/{customer.active_cluster()}"
    backup = f"/backups/{customer.backups()[0]['BackupId']}"
    key = f"/kms/{new_key(customer.client('kms'))}"
    visitor = denied(customer, "cloudhsm:CreateHsm", "cloudhsm:CopyBackupToRegion", "kms:CreateKey", "kms:Tag*")
    typed_fields = [
        *((page, "tag", ["key", "value"]) for page in (cluster, backup, key)),
        ("/create", "create", ["name", "days"]),
        ("/kms/create", "create", ["alias", "description"]),
        (cluster, "keep", ["days"]),
        (key, "add-alias", ["alias"]),
        (key, "delete", ["days"]),
    ]

    for page, do, names in typed_fields:
        answer = visitor.post(page, visitor.new_form(page, do) | dict.fromkeys(names, TYPED))
        assert form_in(answer.text, do).count(KEPT) == answer.text.count(KEPT) == len(names), (page, do)
        assert ('class="ask" open' in answer.text) is (do in ("keep", "delete"))

    assert f"<option selected>{REGION}a<" in visitor.submit(cluster, "create-hsm", zone=f"{REGION}a").text
    assert "<option selected>us-west-2<" in visitor.submit(backup, "copy", to="us-west-2").text


def test_refused_forms_of_users_keep_all_but_the_password(customer, visitor):
    page = f"/clusters/{customer.active_cluster()}/users"

    login = visitor.submit(page, "log-in", role="admin", name=TYPED, password=PASSWORD).text
    visitor.submit(page, "log-in", role="admin", name="admin", password=ADMIN_PASSWORD.decode())
    creation = visitor.submit(page, "create-user", role="admin", name=TYPED, password=PASSWORD).text
    change = visitor.submit(page, "change-password", role="admin", name="admin", password=PASSWORD).text

    for form in (form_in(login, "log-in"), form_in(creation, "create-user")):
        assert KEPT in form
        assert "<option selected>admin<" in form
    assert 'class="ask" open' in change
    assert 'value="admin"' not in form_in(change, "create-user")
    assert f'"{PASSWORD}"' not in login + creation + change


def test_refused_login_keeps_the_key_but_not_the_secret(customer):
    page = Visitor(customer).http.post("/console/login", data={"key": TYPED, "secret": "my-secret"}).text

    assert KEPT in page
    assert "my-secret" not in page


def test_refused_alias_of_a_new_key_waits_in_the_keys_form(visitor):
    answer = visitor.submit("/kms/create", "create", kind="ENCRYPT_DECRYPT SYMMETRIC_DEFAULT", alias="a&b c")

    assert 'value="a&amp;b c"' in form_in(answer.text, "add-alias")


def test_refused_rate_stays_in_its_form(customer, visitor):
    cluster = customer.active_cluster()
    add_alice(customer.home(cluster))

    assert 'value="1e3"' in visitor.get("/report", rate="1e3").text


def test_alias_that_has_moved_to_another_key_is_not_removed(customer, visitor):
    client = customer.client("kms")
    shown, other = new_key(client), new_key(client)
    client.create_alias(AliasName="alias/payments", TargetKeyId=other)

    assert "no longer has the alias" in text(visitor.submit(f"/kms/{shown}", "remove-alias", alias="payments"))
    assert client.describe_key(KeyId="alias/payments")["KeyMetadata"]["KeyId"] == other


@pytest.mark.parametrize(
    ("message", "html"),
    [("Run `a <b>`, or `c`.", "Run <code>a &lt;b&gt;</code>, or <code>c</code>."), ("<i>a`b", "&lt;i&gt;a`b")],
)
def test_backticks_in_pairs_mark_code(message, html):
    assert _with_code(message) == html


def test_refusals_and_states_show_commands_as_code(customer, visitor):
    cluster = customer.new_cluster()
    with customer.hsm.editing(CLUSTER, customer.hsm.home_place, {"ClusterId": cluster}) as record:
        record["StateMessage"] = "Run `hsmbridge status`."
    assert "Run <code>hsmbridge status</code>." in visitor.get(f"/clusters/{cluster}").text

    customer.faults.order("cloudhsmv2", "DescribeClusters", "CloudHsmServiceException")
    assert "<code>hsmbridge aws fault</code>" in visitor.get("/").text


def test_empty_list_of_keys_says_whose_view_it_is(customer, visitor):
    cluster = customer.active_cluster()
    add_alice(customer.home(cluster))
    with session_in(customer.home(cluster), "admin") as admin:
        admin.create_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    with session_in(customer.home(cluster), "alice") as alice:
        new_aes(alice, TOKEN=True)
    login = {"role": "crypto-user", "name": "bob", "password": PASSWORDS["bob"].decode()}

    page = text(visitor.submit(f"/clusters/{cluster}/users", "log-in", **login))

    assert "only the keys that bob sees" in page
    assert "bob sees no keys." in page


def test_empty_lists_name_the_region_and_the_account(customer):
    visitor = logged_in(customer)

    for page in ("/", "/backups", "/kms"):
        assert f"in {REGION} for the account {ACCOUNT}" in visitor.read(page)


def test_each_chart_says_what_it_counts(customer, visitor):
    page = visitor.get(f"/clusters/{customer.active_cluster()}/metrics").text

    notes = re.findall(r'<p class="aside">(.+)</p>\s*</figure>', page)

    assert len(notes) == page.count("<figure")
    assert notes[0].startswith("Only requests to the cluster&#39;s daemon.")


def test_a_refusal_keeps_the_backticks_of_a_typed_name(customer, visitor):
    key = customer.client("kms").create_key()["KeyMetadata"]["KeyId"]
    answer = visitor.submit(f"/kms/{key}", "remove-alias", alias="a`b`c")
    assert "This key no longer has the alias a`b`c." in text(answer)
