"""The first test of docs/testing/junit.md: an application that asks for an algorithm that AWS lacks.

tests/platforms uses this module, so it imports nothing that needs Linux.
"""

from pathlib import Path

from support.docs.pages import block

BUILDS = {"pom.xml": block("first-pom"), "build.gradle": block("first-gradle-build")}
REFUSED_ALGORITHM = "SHA256withECDSAinP1363Format"

_ALL_BUILDS = {**BUILDS, "build.gradle.kts": block("first-kotlin-build")}
_SHOWN_REPOSITORY = "file:///path/to/hsmbridge/dist/maven"
_SIGNER = """\
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.*;
import javax.security.auth.callback.PasswordCallback;

class Signer {
  static void sign() throws Exception {
    var hsm = new CloudHsmProvider();
    hsm.login(null, asked -> ((PasswordCallback) asked[0]).setPassword("orders:test-password".toCharArray()));
    try {
      Signature.getInstance("%s", hsm);
    } catch (NoSuchAlgorithmException e) {
      System.out.println("An error is logged");
    }
  }
}
"""
_TEST = "public class SignerTest { @%s public void signs() throws Exception { Signer.sign(); } }"


def with_repository(build: str, repository: Path) -> str:
    """Return a build of the manual with the URL that its reader is told to put in."""
    assert _SHOWN_REPOSITORY in build

    # Gradle refuses a space in a URL. An umlaut can stay as it is.
    url = "file:///" + repository.as_posix().removeprefix("/").replace(" ", "%20")
    return build.replace(_SHOWN_REPOSITORY, url)


def write_project(
    folder: Path, build_file: str, repository: Path, annotation: str = "org.junit.jupiter.api.Test"
) -> None:
    """Write an application with its own login, the page's build of that name and the page's file."""
    files = {
        build_file: with_repository(_ALL_BUILDS[build_file].text, repository),
        "src/test/resources/hsmbridge.properties": block("first-file").text,
        "src/test/java/Signer.java": _SIGNER % REFUSED_ALGORITHM,
        "src/test/java/SignerTest.java": _TEST % annotation,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
