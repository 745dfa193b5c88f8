"""The examples that follow a recipe: one ordinary build tests with hsmbridge, and ships AWS's jar alone."""

import pytest

from support.docs.pages import block
from support.examples.builds import entries_of, project_of
from support.examples.projects import EXAMPLES, output_of
from support.needs import needs

PASSES = "Nothing was used that AWS is known to refuse."
PROVIDER = "com/amazonaws/cloudhsm/jce/provider/CloudHsmProvider.class"

ENCRYPT_WITH_PKCS1 = """
    KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA", hsm.provider());
    rsa.initialize(2048);
    var cipher = javax.crypto.Cipher.getInstance("RSA/ECB/PKCS1Padding", hsm.provider());
    cipher.init(javax.crypto.Cipher.ENCRYPT_MODE, rsa.generateKeyPair().getPublic());
    cipher.doFinal(new byte[32]);
"""


def test_every_folder_is_listed():
    readme = (EXAMPLES / "README.md").read_text()
    folders = [folder.name for folder in EXAMPLES.iterdir() if folder.is_dir()]
    assert [name for name in folders if f"| [{name}](" not in readme] == []


@pytest.mark.smoke
@needs("mvn")
def test_the_maven_example_passes_its_tests(tmp_path_factory):
    project = project_of("maven", tmp_path_factory)

    output = output_of(project.build_as(block("maven-example")))

    assert project.outcomes() == ["passed"] * 6
    assert not project.has_reached_aws()
    assert output.count(PASSES) == 1, output
    assert "Corrupted" not in output


@needs("mvn")
def test_in_forks_only_the_test_with_a_finding_fails(tmp_path_factory):
    project = project_of("first-test", tmp_path_factory)
    sources = project.folder / "src/test/java"
    test = (sources / "SigningTest.java").read_text()
    for name, algorithm in {"Browser": "ECDSAinP1363Format", "Second": "ECDSA", "Third": "ECDSA"}.items():
        changed = test.replace("SigningTest", f"{name}Test").replace("withECDSA", f"with{algorithm}")
        (sources / f"{name}Test.java").write_text(changed)

    project.maven("test", "-DforkCount=2")

    assert {case.name: case.outcome for case in project.cases()} == {
        "BrowserTest.signs(Provider)": "failure",
        "SecondTest.signs(Provider)": "passed",
        "SigningTest.signs(Provider)": "passed",
        "ThirdTest.signs(Provider)": "passed",
    }


@needs("mvn")
def test_the_spring_boot_example_is_tested_with_our_jar_and_ships_the_other(tmp_path_factory):
    project = project_of("spring-boot", tmp_path_factory)

    output_of(project.build_as(block("spring-boot-example")))

    assert project.outcomes() == ["passed"]
    assert not project.has_reached_aws()
    shipped = entries_of(project.folder / "target/orders.jar")
    assert shipped.count(PROVIDER) == 1
    assert [name for name in shipped if "hsmbridge" in name] == []


@needs("mvn")
def test_a_call_that_fips_mode_forbids_at_springs_start_fails_the_build(tmp_path_factory):
    project = project_of("spring-boot", tmp_path_factory)
    line = "this.hsm = hsm;"
    project.edit("src/main/java/com/example/orders/OrderSigner.java", line, line + ENCRYPT_WITH_PKCS1)

    output = output_of(project.maven("test"), exit_code=1)

    finding = output.partition("There was an error in the forked process")[2]
    assert "This would fail in production." in finding, output
    assert "FIPS mode" in finding
    assert "OrderSigner.java" in finding


@pytest.mark.smoke
@needs("mvn")
def test_the_gradle_example_is_tested_with_our_jar_and_ships_the_other(tmp_path_factory):
    project = project_of("gradle", tmp_path_factory)

    output = output_of(project.build_as(block("gradle-example"), "--warning-mode=fail"))

    assert project.outcomes() == ["passed"] * 4
    assert not project.has_reached_aws()
    assert output.count(PASSES) == 1, output
    shipped = entries_of(project.folder / "build/distributions/tokens.zip")
    assert shipped.count(PROVIDER) == 1
    assert [name for name in shipped if "hsmbridge" in name] == []
