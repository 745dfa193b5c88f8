"""Take the README's picture of the console's report.

Run it with ``PYTHONPATH=tests .venv/bin/python -m aws.console.screenshot``. It needs Chromium.
"""

import shlex
import tempfile
from pathlib import Path

from playwright.sync_api import sync_playwright

from aws.console.chromium import launch_chromium
from bridge.jvm import jar_path
from support.aws.container import Container
from support.paths import ROOT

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


def save_report(link: str, picture: Path) -> None:
    """Log in to the console with its one-time link, and save the top of the report."""
    with sync_playwright() as driver, launch_chromium(driver) as browser:
        page = browser.new_page(viewport={"width": 1160, "height": 615})
        page.goto(link)
        page.get_by_role("link", name="Report").click()
        page.get_by_text("OrderSigner.java").wait_for()
        page.screenshot(path=picture)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, Container(Path(folder, "home"), "--mode", "FIPS") as server:
        source = Path(folder, "OrderSigner.java")
        source.write_text(PROGRAM)
        server.elsewhere(shlex.join(["java", "-cp", str(jar_path()), str(source)]))

        save_report(server.run("console").strip(), ROOT / "docs/images/report.png")


if __name__ == "__main__":
    main()
