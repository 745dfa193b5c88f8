"""The console in a real browser: forms, layout, keyboard and CSP."""

from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from playwright.sync_api import expect, sync_playwright

from aws.console.chromium import launch_chromium
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import FINDINGS
from bridge.store.disk.layout import SERVICE
from bridge.store.home.stored_counts import StoredCounts
from support.aws.container import Container
from support.aws.customer import Authority
from support.needs import needs
from support.waiting import PATIENCE

pytestmark = needs("chromium")

REGION = "ap-southeast-2"  # no other test creates clusters here

TEN_FINDINGS = (
    "ecdsa-p1363",
    "key-without-label",
    "unsupported-algorithm",
    "too-much-data",
    "gcm-iv-not-read",
    "software-key-in-init",
    "fips-triple-des",
    "fips-pkcs1-encryption",
    "null-encoding",
    "any-principal",
)

_WRAPPED_TEXTS = """part => {
    const walker = document.createTreeWalker(part, NodeFilter.SHOW_TEXT);
    const wrapped = [];
    while (walker.nextNode()) {
        const range = new Range();
        range.selectNode(walker.currentNode);
        const lines = new Set([...range.getClientRects()].map(box => box.top));
        if (lines.size > 1 && walker.currentNode.parentElement.checkVisibility()) {
            wrapped.push(walker.currentNode.data.trim());
        }
    }
    return wrapped;
}"""

_CLICK_TWICE = "button => { button.click(); setTimeout(() => button.click(), 120); }"

_CRAMPED_BUTTONS = """() => {
    const shown = selector => [...document.querySelectorAll(selector)].filter(each => each.checkVisibility());
    const isNear = (a, b) => Math.max(a.left - b.right, b.left - a.right, a.top - b.bottom, b.top - a.bottom) < 8;
    return shown("button.danger")
        .filter(button => shown("button, summary").some(
            other => other != button && isNear(button.getBoundingClientRect(), other.getBoundingClientRect())))
        .map(button => button.textContent);
}"""


@pytest.fixture
def browser() -> Iterator[Any]:
    """A Chromium without a window."""
    expect.set_options(timeout=PATIENCE * 1000)
    with sync_playwright() as driver:
        started = launch_chromium(driver)
        yield started
        started.close()


def require_room(page: Any) -> None:
    """Fail if a page is wider than a phone, a tablet or a desktop window, or a red button touches another."""
    for width in (390, 900, 970, 1280):
        page.set_viewport_size({"width": width, "height": 800})
        assert page.evaluate("document.documentElement.scrollWidth - innerWidth") <= 0, (page.url, width)
        assert page.evaluate(_CRAMPED_BUTTONS) == [], (page.url, width)


def wrapped_texts(part: Any) -> list[str]:
    """Return the visible texts in a part of a page that take more than one line."""
    texts: list[str] = part.evaluate(_WRAPPED_TEXTS)
    return texts


def open_keys(container: Container, page: Any) -> None:
    """Go from the list of clusters to the container's keys, as its crypto user."""
    login = dict(line.split("=", 1) for line in container.run("login", "--format", "env").splitlines())
    page.get_by_role("link", name="cluster-").click()
    page.get_by_role("link", name="Users and keys").click()
    page.get_by_role("textbox", name="User").fill(login["HSM_USER"])
    page.get_by_label("Password").fill(login["HSM_PASSWORD"])
    page.get_by_role("button", name="Log in", exact=True).click()


def test_user_sets_up_a_cluster_and_pages_fit_every_width(served, browser, tmp_path):
    context = browser.new_context(viewport={"width": 1280, "height": 800})
    page = context.new_page()
    page.set_default_timeout(PATIENCE * 1000)
    complaints = list[str]()
    context.on("console", lambda message: complaints.append(message.text))
    context.on("weberror", lambda error: complaints.append(str(error.error)))

    page.goto(served.run("console").strip())
    page.get_by_label("Region").select_option(REGION)
    page.get_by_role("button", name="Go", exact=True).click()
    page.get_by_role("link", name="Create cluster").click()
    page.get_by_label("NON_FIPS").check()
    page.get_by_label("Name").fill("payments" * 32)
    page.get_by_role("button", name="Create cluster").click()
    page.get_by_role("button", name="Create HSM").click()

    with page.expect_download() as request:
        page.get_by_role("link", name="Download the CSR").click()
    authority = Authority()
    signed = tmp_path / "cluster.crt"
    anchor = tmp_path / "customerCA.crt"
    signed.write_text(authority.sign(request.value.path().read_text()))
    anchor.write_text(authority.certificate)
    page.get_by_label("Cluster certificate").set_input_files(signed)
    page.get_by_label("Issuing certificate").set_input_files(anchor)
    page.get_by_role("button", name="Initialize cluster").click()

    page.get_by_label("Password of admin").fill("first-password")
    page.get_by_label("Repeat the password").fill("first-password")
    page.get_by_role("button", name="Activate cluster").click()
    page.get_by_role("button", name="Log in with a second factor").click()
    page.get_by_label("Printed signature").wait_for()
    require_room(page)
    page.get_by_label("Role").select_option("admin")
    page.get_by_role("textbox", name="User").fill("admin")
    page.get_by_label("Password").fill("first-password")
    page.get_by_role("main").get_by_role("button", name="Log in", exact=True).click()
    page.get_by_text("You are logged in as admin").wait_for()

    cluster = page.url.removesuffix("/users")
    for path in ("", "/users", "/log", "/metrics", "/../..", "/../../backups", "/../../create", "/../../kms"):
        page.goto(f"{cluster}{path}")
        page.evaluate("document.querySelectorAll('details').forEach(each => each.open = true)")
        require_room(page)

    page.get_by_role("link", name="Create key").click()
    page.get_by_label("Type").select_option("Sign and verify: ECC_NIST_P256")
    page.get_by_label("Alias").fill("payments" * 25)
    page.get_by_role("button", name="Create key").click()
    page.get_by_text("You created this key.").wait_for()
    require_room(page)

    page.get_by_label("Region").select_option("us-east-1")
    page.get_by_role("button", name="Go", exact=True).click()
    page.get_by_role("link", name=f"KMS keys in {REGION}").click()
    page.get_by_text("payments" * 25).wait_for()
    require_room(page)

    page.goto(cluster)
    page.get_by_text("Delete", exact=True).first.focus()
    page.keyboard.press("Enter")
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    page.get_by_text("This cluster has no HSM").wait_for()
    page.get_by_role("button", name="Log out").click()
    page.get_by_label("Secret access key").wait_for()
    assert complaints == []


def new_tab(context: Any, address: str) -> Any:
    page = context.new_page()
    page.set_default_timeout(PATIENCE * 1000)
    page.goto(address)
    return page


def click_twice(page: Any, name: str) -> None:
    """Click a button twice. The first answer is held back, so that the second click always meets the same form."""
    sent = []

    def hold_first(route: Any) -> None:
        if route.request.method != "POST":
            route.continue_()
            return

        # Count before the fetch: the answers can arrive in any order.
        sent.append(route)
        answer = route.fetch(max_redirects=0)
        if route is not sent[0]:
            route.fulfill(response=answer)

    page.route("**/*", hold_first)
    with page.expect_event("load"):
        page.get_by_role("button", name=name).evaluate(_CLICK_TWICE)
    page.unroute("**/*")
    assert len(sent) == 2


def test_tabs_keep_their_own_regions(served, browser):
    kms = served.client("kms", region="eu-north-1")
    key = kms.create_key(MultiRegion=True)["KeyMetadata"]["KeyId"]
    kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-3")
    context = browser.new_context()
    first = new_tab(context, f"{served.url}/console/eu-north-1/kms/{key}")
    expect(first.get_by_label("Secret access key")).to_be_visible()

    second = new_tab(context, served.run("console").strip())
    first.reload()
    second.get_by_label("Region").select_option("eu-west-3")
    second.get_by_role("button", name="Go", exact=True).click()
    second.wait_for_url("**/eu-west-3/")
    first.get_by_role("button", name="Disable key").click()

    expect(first.get_by_role("status")).to_have_text("No program can use the key.")
    assert not kms.describe_key(KeyId=key)["KeyMetadata"]["Enabled"]
    assert served.client("kms", region="eu-west-3").describe_key(KeyId=key)["KeyMetadata"]["Enabled"]


@pytest.mark.parametrize("words", ["Disable key", "Rotate every year"])
def test_a_second_click_after_the_answer_does_not_undo_the_first(served, browser, words):
    key = served.client("kms", region="eu-north-1").create_key()["KeyMetadata"]["KeyId"]
    page = new_tab(browser.new_context(), served.run("console").strip())
    page.goto(f"{served.url}/console/eu-north-1/kms/{key}")
    button = page.get_by_role("button", name=words)
    before = button.bounding_box()

    button.click()

    expect(button).to_be_disabled()
    assert button.bounding_box()["x"] == before["x"]


def test_double_click_creates_one_and_going_back_another(served, browser):
    region = "ca-central-1"  # no other test creates anything here
    page = new_tab(browser.new_context(), served.run("console").strip())
    page.goto(f"{served.url}/console/{region}/create")
    page.get_by_label("NON_FIPS").check()
    click_twice(page, "Create cluster")
    click_twice(page, "Create HSM")
    expect(page.get_by_role("status")).to_contain_text("You created hsm-")
    (cluster,) = served.client("cloudhsmv2", region=region).describe_clusters()["Clusters"]
    assert len(cluster["Hsms"]) == 1

    kms = served.client("kms", region=region)
    page.goto(f"{served.url}/console/{region}/kms/create")
    click_twice(page, "Create key")
    expect(page.get_by_role("status")).to_have_text("You created this key.")
    assert len(kms.list_keys()["Keys"]) == 1

    page.goto(f"{served.url}/console/{region}/kms/create")
    page.get_by_role("button", name="Create key").click()
    page.get_by_role("status").wait_for()
    page.go_back()
    page.get_by_role("button", name="Create key").click()
    expect(page.get_by_role("status")).to_have_text("You created this key.")
    assert len(kms.list_keys()["Keys"]) == 3


def test_deleting_a_user_asks_first_and_touches_no_other_button(container, browser):
    login = dict(line.split("=", 1) for line in container.run("login", "--format", "env").splitlines())
    page = new_tab(browser.new_context(), container.run("console").strip())
    page.get_by_role("link", name="cluster-").click()
    page.get_by_role("link", name="Users and keys").click()
    page.get_by_label("Role").select_option("admin")
    page.get_by_role("textbox", name="User").fill("admin")
    page.get_by_label("Password").fill(login["HSMBRIDGE_ADMIN_PASSWORD"])
    page.get_by_role("button", name="Log in", exact=True).click()

    user = page.get_by_role("textbox", name="User")
    password = page.get_by_label("Password", exact=True)
    expect(page.get_by_role("button", name="Create user")).to_be_visible()
    user.fill("carol")
    password.fill("secret")
    password.press("Enter")
    expect(page.get_by_role("alert")).to_be_visible()
    expect(user).to_have_value("carol")
    expect(password).to_have_value("")
    password.fill("carols-password")
    password.press("Enter")

    row = page.get_by_role("row", name="carol")
    delete = row.get_by_role("button", name="Delete user")
    row.get_by_text("Change password").click()
    expect(delete).to_be_hidden()
    row.get_by_text("Delete", exact=True).click()
    require_room(page)
    delete.click()
    expect(page.get_by_role("status")).to_contain_text("carol is deleted")


def test_long_report_and_key_fit_every_width(container, browser):
    with closing(StoredCounts(container.home / SERVICE)) as uses:
        for name in FINDINGS:
            uses.counter(Observation(name, "d" * 64))[0] += 1
        for number in range(5):
            uses.counter(Observation("key-without-label", "", place_in(f"{'Signer' * 25}.java:{number}")))[0] += 1
    labels = ("--public-label", "payments" * 15, "--private-label", "private")
    container.run_here("key", "generate-asymmetric-pair", "ec", "--curve", "secp521r1", *labels)

    page = browser.new_page()
    page.set_default_timeout(PATIENCE * 1000)
    page.goto(container.run("console").strip())
    expect(page.get_by_text("Strict mode: on")).to_be_in_viewport()
    page.get_by_role("link", name="Report").click()
    page.get_by_text("how many HSMs they take").click()
    page.get_by_label("Requests a second").fill("2000")
    page.get_by_role("button", name="Count HSMs").click()
    expect(page.get_by_role("table")).to_be_visible()
    require_room(page)

    page.get_by_text("key-without-label", exact=True).click()
    page.get_by_text("2 more", exact=True).click()
    expect(page.get_by_text("Signer.java:4")).to_be_visible()
    page.evaluate("document.querySelectorAll('details').forEach(each => each.open = true)")
    require_room(page)

    page.get_by_role("link", name="Clusters").click()
    open_keys(container, page)
    page.get_by_role("row", name="payments").get_by_role("link").click()
    expect(page.get_by_text("ec-point")).to_be_visible()
    require_room(page)

    page.get_by_role("link", name="Audit log").click()
    page.get_by_text("Generate key pair").first.click()
    require_room(page)


def test_report_of_ten_findings_is_scanned_opened_and_cleared(container, browser):
    container.run_here("report", "--clear")
    with closing(StoredCounts(container.home / SERVICE)) as uses:
        uses.counter(Observation("sign", "RSA 2048"))[0] += 1
        for name in TEN_FINDINGS:
            uses.counter(Observation(name, "", place_in("com.example.shop.OrderSigner.sign(OrderSigner.java:42)")))[
                0
            ] += 1

    page = browser.new_page(viewport={"width": 1280, "height": 800})
    page.set_default_timeout(PATIENCE * 1000)
    page.goto(container.run("console").strip())
    page.get_by_role("link", name="Report").click()

    lines = page.locator(".finding > summary")
    expect(lines).to_have_count(len(TEN_FINDINGS))
    expect(page.get_by_role("region", name="Summary")).to_be_in_viewport(ratio=1)
    assert page.evaluate("document.documentElement.scrollHeight") < 1200
    for line in lines.all():
        assert "OrderSigner.java:42" in line.inner_text()
        assert wrapped_texts(line) == []

    remedy = page.get_by_text("Remedy", exact=True).first
    expect(remedy).to_be_hidden()
    lines.first.press("Enter")
    expect(remedy).to_be_visible()

    page.get_by_text("Clear this report").click()
    page.get_by_role("button", name="Clear report").click()
    expect(page.get_by_role("status")).to_contain_text("You cleared the report.")
    expect(lines).to_have_count(0)


def test_only_a_long_label_wraps_in_the_list_of_keys(container, browser):
    long_label = "ledger" * 20
    labels = ("--public-label", long_label, "--private-label", "ledger", "--private-attributes", "extractable=false")
    container.run_here("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", *labels)

    page = browser.new_page(viewport={"width": 1280, "height": 800})
    page.set_default_timeout(PATIENCE * 1000)
    page.goto(container.run("console").strip())
    open_keys(container, page)
    page.get_by_text(long_label, exact=True).wait_for()

    # Another test adds a key with a long label to this cluster.
    wrapped = wrapped_texts(page.get_by_role("region", name="Keys"))
    assert set(wrapped) - {"payments" * 15} == {long_label}
