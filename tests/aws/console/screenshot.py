"""Take the manual's pictures of the console.

Run it with ``PYTHONPATH=tests .venv/bin/python -m aws.console.screenshot``. It needs Chromium.
"""

import shlex
import tempfile
from pathlib import Path

from playwright.sync_api import Page, sync_playwright

from aws.console.chromium import launch_chromium
from bridge.jvm import jar_path
from support.aws.container import Container
from support.aws.served import Served
from support.cli.command import run
from support.paths import ROOT

IMAGES = ROOT / "docs/images"
WIDTH = 1160
LOGIN = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_USER": "alice", "HSM_PASSWORD": "alice-password"}

COMMANDS = (
    "init --hsms 2 --no-keep-login",
    "key generate-symmetric aes --label old-orders --key-length-bytes 32",
    "key generate-symmetric aes --label orders --key-length-bytes 32 --attributes encrypt=true decrypt=true",
    "key generate-asymmetric-pair ec --curve secp256r1 --public-label signer-public --private-label signer"
    " --public-attributes verify=true --private-attributes sign=true extractable=false",
)

PROGRAM = """\
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.*;

public class OrderSigner {
  public static void main(String[] args) throws Exception {
    Security.addProvider(new CloudHsmProvider());
    var keys = KeyPairGenerator.getInstance("EC", "CloudHSM");
    keys.initialize(256);

    var signature = Signature.getInstance("SHA256withECDSAinP1363Format", "CloudHSM");
    signature.initSign(keys.generateKeyPair().getPrivate());
    signature.update("an order".getBytes());
    signature.sign();
  }
}
"""


def save(page: Page, name: str, height: int) -> None:
    """Save the top of a page."""
    page.set_viewport_size({"width": WIDTH, "height": height})
    page.mouse.move(0, 0)
    page.evaluate("scrollTo(0, 0)")
    page.screenshot(path=IMAGES / name)


def take_report(page: Page, folder: Path) -> None:
    """Take the report on a program that would fail with AWS."""
    with Container(folder / "container", "--mode", "FIPS") as server:
        source = folder / "OrderSigner.java"
        source.write_text(PROGRAM)
        command = shlex.join(["java", "-cp", str(jar_path()), str(source)])
        server.elsewhere(f"! {command}")  # the strict mode refuses the program

        page.goto(server.run("console").strip())
        page.get_by_role("link", name="Report").click()
        page.get_by_text("OrderSigner.java").first.click()
        save(page, "report.png", 585)


def add_clusters(server: Served) -> str:
    """Tag the cluster of `init`, and return its ID. Add one beside it, and one in another region."""
    api = server.client("cloudhsmv2", region="us-east-1")
    (first,) = api.describe_clusters()["Clusters"]
    tags = [{"Key": "Name", "Value": "signing"}, {"Key": "Team", "Value": "release"}]
    api.tag_resource(ResourceId=first["ClusterId"], TagList=tags)

    for region in ("us-east-1", "eu-west-3"):
        server.client("cloudhsmv2", region=region).create_cluster(
            HsmType="hsm2m.medium",
            Mode="FIPS",
            SubnetIds=["subnet-12345678"],
            TagList=[{"Key": "Name", "Value": "payments"}],
        )
    return str(first["ClusterId"])


def take_cluster(page: Page, home: Path) -> None:
    """Take the list of clusters, and one cluster's keys and audit log."""
    for command in COMMANDS:
        assert run(home, LOGIN, *command.split()).exit_code == 0

    with Served(home, AWS_REGION="us-east-1") as server:
        cluster = add_clusters(server)
        page.goto(server.run("console").strip())
        save(page, "console-clusters.png", 425)

        page.get_by_role("link", name=cluster).click()
        page.get_by_role("link", name="Users and keys").click()
        for password in ("wrong-password", LOGIN["HSM_PASSWORD"]):
            page.get_by_role("textbox", name="User").fill(LOGIN["HSM_USER"])
            page.get_by_label("Password").fill(password)
            page.get_by_role("button", name="Log in", exact=True).click()
        old_key = page.get_by_role("row", name="old-orders")
        old_key.get_by_text("Delete", exact=True).click()
        old_key.get_by_role("button", name="Delete key").click()
        page.get_by_text("is deleted").wait_for()
        page.reload()
        save(page, "console-keys.png", 890)

        page.get_by_role("link", name="Audit log").click()
        page.get_by_text("Only refusals").wait_for()
        save(page, "console-audit-log.png", 630)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as driver, launch_chromium(driver) as browser:
        take_cluster(browser.new_page(), Path(folder, "home"))
        take_report(browser.new_page(), Path(folder))


if __name__ == "__main__":
    main()
