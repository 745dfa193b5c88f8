"""A search by attributes compiles to the method of AWS's present jar, and that of its older jars still links."""

import subprocess

import pytest

from bridge.jvm import jar_path
from bridge.jvm.jdk import release
from support.jdk_choice import jdks
from support.short_lived import QUICK_START, for_tool

pytestmark = pytest.mark.programs

CALLS = """
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;

class Calls {
  static <T> T any() {
    return null;
  }

  static void search(KeyStoreWithAttributes store) throws Exception {
    store.getKey(new KeyAttributesMap());
    store.getKey(any());
  }
}
"""


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_the_compiler_sees_only_the_method_for_a_key_spec(jdk, tmp_path):
    (tmp_path / "Calls.java").write_text(CALLS)
    javac = [jdk / "bin/javac", *for_tool(*QUICK_START), "-Xlint:all", "-Werror", "-cp", jar_path()]

    subprocess.run([*javac, "Calls.java"], cwd=tmp_path, check=True)

    compiled = (tmp_path / "Calls.class").read_bytes()
    assert b"(Ljava/security/spec/KeySpec;)Ljava/security/Key;" in compiled
    assert b"KeyAttributesMap;)Ljava/security/Key;" not in compiled
