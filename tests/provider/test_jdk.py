"""The tests of this folder run on the default JDK, which ``make test-other-jdk`` changes."""

from bridge.jvm import find_jdk
from bridge.jvm.jdk import release
from provider.jca import java


def test_this_process_hosts_the_default_jdk(jvm):
    assert java("java.lang.Runtime").version().feature() == release(find_jdk())
