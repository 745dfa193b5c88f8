"""The examples for Spring Boot, Quarkus and Micronaut, with hsmbridge.properties and in either order of annotations."""

import pytest

from support.docs.pages import block
from support.examples.builds import project_of
from support.examples.projects import output_of
from support.needs import needs

pytestmark = needs("mvn")

TESTS = "src/test/java/com/example/orders"
ANNOTATIONS = {
    "spring-boot": (
        "@org.springframework.boot.test.context.SpringBootTest",
        "@org.springframework.beans.factory.annotation.Autowired",
    ),
    "quarkus": ("@io.quarkus.test.junit.QuarkusTest", "@jakarta.inject.Inject"),
    "micronaut": ("@io.micronaut.test.extensions.junit5.annotation.MicronautTest", "@jakarta.inject.Inject"),
}

BUILDS = {
    "spring-boot": block("spring-boot-example"),
    "quarkus": block("quarkus-example"),
    "micronaut": block("micronaut-example"),
}

ROLLING_BACK = """
package com.example.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.TestHsm;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;

%(annotations)s
class %(name)s {
  private static PrivateKey ofEarlierTest;

  %(inject)s OrderSigner signer;
  private PrivateKey own;

  @BeforeEach
  void createKey() throws Exception {
    own = KeyPairGenerator.getInstance("EC", "CloudHSM").generateKeyPair().getPrivate();
  }

  @RepeatedTest(2)
  void keysOfBeansStayAndOthersGo() throws Exception {
    signer.sign(new byte[1]);
    assertEquals(1, TestHsm.current().operations("").get("sign"));

    if (ofEarlierTest != null) {
      assertThrows(Exception.class, () -> sign(ofEarlierTest));
    }
    sign(own);
    ofEarlierTest = own;
  }

  private static void sign(PrivateKey key) throws Exception {
    Signature signature = Signature.getInstance("SHA256withECDSA", "CloudHSM");
    signature.initSign(key);
    signature.sign();
  }
}
"""

HIDDEN_REFUSAL = """
    try {
      javax.crypto.Mac.getInstance("HmacMD5", provider);
    } catch (java.security.NoSuchAlgorithmException e) {
      System.out.println("An error is logged");
    }
    Security.addProvider(provider);
"""


@pytest.mark.parametrize("example", ["quarkus", "micronaut"])
def test_a_refusal_that_the_start_up_hides_fails_the_example(example, tmp_path_factory):
    project = project_of(example, tmp_path_factory)
    project.edit("src/main/java/com/example/orders/Hsm.java", "Security.addProvider(provider);", HIDDEN_REFUSAL)

    output_of(project.maven("test"), exit_code=1)

    (case,) = project.cases()
    assert "(unsupported-algorithm)" in case.message


@pytest.mark.parametrize("example", ANNOTATIONS)
def test_beans_and_tests_have_one_hsm_in_either_order(example, tmp_path_factory):
    project = project_of(example, tmp_path_factory)
    project.put_aws_first()
    framework, inject = ANNOTATIONS[example]
    orders = {"AFirstTest": f"@CloudHsmTest {framework}", "ZLastTest": f"{framework} @CloudHsmTest"}
    for name, annotations in orders.items():
        project.write(
            f"{TESTS}/{name}.java", ROLLING_BACK % {"annotations": annotations, "name": name, "inject": inject}
        )

    log = output_of(project.build_as(BUILDS[example], "-Dsurefire.runOrder=alphabetical"))

    assert project.outcomes() == ["passed"] * 5
    assert not project.has_reached_aws()
    assert log.count("hsmbridge: Nothing was used that AWS is known to refuse.") == 1
