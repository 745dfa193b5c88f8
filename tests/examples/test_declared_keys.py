"""The examples whose keys and files come from hsmbridge.properties, in builds as teams have them."""

import pytest

from support.docs.pages import block
from support.examples.builds import project_of
from support.examples.projects import output_of
from support.needs import needs
from support.paths import ROOT

pytestmark = needs("mvn")

PASSES = "hsmbridge: Nothing was used that AWS is known to refuse."
FILE = "src/test/resources/hsmbridge.properties"
PREFERRED = ROOT / "examples/remedies/tls/preferred.security"
TESTS = "src/test/java/com/example/invoices"


def test_spring_boot_serves_https_from_the_hsm(tmp_path_factory):
    project = project_of("spring-https", tmp_path_factory)

    log = output_of(project.build_as(block("spring-https-example")))

    assert project.outcomes() == ["passed"]
    block("https-test-run").assert_part_of(block("spring-https-example").text)
    block("https-test-output").assert_lines_in(log)
    block("first-test-pass").assert_lines_in(log)


def test_https_with_an_ec_key_needs_the_security_property(tmp_path_factory):
    project = project_of("spring-https", tmp_path_factory)
    project.edit(FILE, "rsa 2048", "ec secp256r1")
    project.write("preferred.security", PREFERRED.read_text())

    without = project.maven("test")
    preferring = output_of(project.maven("test", "-DargLine=-Djava.security.properties=preferred.security"))

    assert without.returncode != 0
    assert "(provider-by-key-ec)" in without.stdout
    assert PREFERRED.read_text().splitlines()[-1] in without.stdout
    assert PASSES in preferring


def test_a_module_signs_through_sunpkcs11_in_parallel_forks(tmp_path_factory):
    project = project_of("sunpkcs11", tmp_path_factory)
    project.write(
        f"{TESTS}/OtherTest.java", "package com.example.invoices; class OtherTest extends InvoiceSignerTest {}"
    )

    log = output_of(project.build_as(block("sunpkcs11-example"), "-DforkCount=2", "-DreuseForks=false"))

    assert project.outcomes() == ["passed"] * 2
    assert log.count(PASSES) == 2


@pytest.mark.parametrize("forks", ["-DreuseForks=false", "-DforkCount=0 -DargLine="])  # only a fork may have that
def test_maven_itself_takes_a_chosen_path_only_if_it_runs_the_tests(tmp_path_factory, forks):
    project = project_of("sunpkcs11", tmp_path_factory)
    project.append(FILE, "sunpkcs11-config = target/pkcs11.cfg")
    project.edit(f"{TESTS}/InvoiceSignerTest.java", "src/test/resources/pkcs11.cfg", "target/pkcs11.cfg")
    project.write(
        f"{TESTS}/OtherTest.java", "package com.example.invoices; class OtherTest extends InvoiceSignerTest {}"
    )

    output_of(project.maven("test", *forks.split()))

    assert project.outcomes() == ["passed"] * 2


def test_a_module_that_requires_the_jar_of_aws_runs_with_the_manuals_line(tmp_path_factory):
    project = project_of("maven", tmp_path_factory)
    project.write("src/main/java/module-info.java", "module signing { requires cloudhsm; }")
    project.edit("pom.xml", "</properties>", block("module-path").text + "</properties>")

    output_of(project.maven("test"))

    assert set(project.outcomes()) == {"passed"}
    assert not project.has_reached_aws()
