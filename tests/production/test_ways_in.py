"""The place of a finding tells its way in, and its remedy is one that a user of that way can follow."""

import re
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, SessionRules
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation, Outcome
from bridge.engine.findings.places import ANY_FUNCTION, Place
from bridge.engine.findings.rules.table import ABOUT_THE_MACHINE, FINDINGS
from bridge.engine.findings.rules.ways import Way, way_of
from bridge.pkcs11.keys import _FUNCTIONS
from bridge.production.collection import collect
from bridge.production.judge import Finding, finding_for, judge
from bridge.testing.run_report import of_test
from support.cli.command import ALICE, Cli, run
from support.engine.samples import new_aes
from support.server.daemon import running
from support.users import PASSWORDS, log_in

AES = "key generate-symmetric aes --key-length-bytes 32 --label"
WRAP = "key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter attr.label=wrapper"
IN_JJWT = "io.jsonwebtoken.Keys.bits(Keys.java:1) via io.jsonwebtoken.Jwts.compact, called from main(App.java:2)"

OF_JAVA = r"`destroy|KeyAttribute|getIV|/ECB/|configure-jce|SunPKCS11|java-lib"
OF_PKCS11 = r"C_[A-Z]|CK[AM]_|configure-pkcs11|pkcs11-(attributes|key)"


def finding(home, name: str, test: str = "") -> Finding:
    return next(each for each in judge(of_test(test, collect(home))).findings if each["row"] == name)


def at(name: str, place: str, detail: str = "") -> Finding:
    return finding_for(name, {Observation(name, detail, place_in(place), Outcome.REFUSED): 1})


@pytest.mark.parametrize(
    ("place", "way"),
    [
        ("", Way.CODE),
        ("C_Test.signs", Way.CODE),
        ("hsmbridge.App.main(App.java:1)", Way.CODE),
        (IN_JJWT, Way.LIBRARY),
        ("keytool from shop.Signer.signs", Way.JDK_TOOL),
        ("a PKCS#11 call", Way.PKCS11),
        *((f"{function} in nginx", Way.PKCS11) for function in _FUNCTIONS.values()),
        ("a PKCS#11 call in javaw.exe", Way.SUNPKCS11),
        ("a PKCS#11 call in java.exe from shop.Signer.signs", Way.SUNPKCS11),
        ("C_GenerateKey in keytool", Way.SUNPKCS11),
        ("cloudhsm-cli key wrap aes-no-pad from test_keys.py::test_wrap", Way.COMMAND),
        ("key_mgmt_util", Way.SDK3),
    ],
)
def test_a_place_tells_its_way(place, way):
    assert way_of(place_in(place)) is way


def test_a_refused_command_is_the_place_and_its_remedies_work(home):
    cli = Cli(home, ALICE)
    cli.ok(f"{AES} wrapper")
    cli.ok(f"{AES} data --attributes extractable=false")

    cli.refused(WRAP)
    usage = finding(home, "key-usage", "a test")
    assert usage["places"] == ["hsmbridge key wrap aes-no-pad from a test"]
    assert "`key set-attribute`" in usage["remedy"]
    cli.ok("key set-attribute --filter attr.label=wrapper --name wrap --value true")

    cli.refused(WRAP)
    (attribute,) = re.findall("create it with `(.*?)`", finding(home, "key-not-extractable")["remedy"])
    cli.ok("key delete --filter attr.label=data")
    cli.ok(f"{AES} data --attributes {attribute}")
    cli.ok(WRAP)


def test_each_finding_but_those_about_the_machine_gets_the_place_of_its_session(home):
    place = Place(program="nginx", function=ANY_FUNCTION)
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice", SessionRules(place=place))
        session.record_finding("final-without-update")
        session.record_finding("other-system")

    assert finding(home, "final-without-update")["places"] == ["a PKCS#11 call in nginx"]
    assert finding(home, "other-system")["places"] == []


def test_a_command_tells_a_daemon_its_place(pristine_home):
    with running(pristine_home) as daemon:
        Cli(daemon.home, ALICE).refused(f"{AES} data --attributes local=true --endpoint unix:{daemon.socket}")
        places = finding(daemon.home, "refused-attribute")["places"]

    assert places == ["hsmbridge key generate-symmetric aes"]


def test_a_tool_of_sdk_3_is_the_place(home):
    line = f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p {PASSWORDS['alice'].decode()}"
    run(home, {}, *line.split(), *["genRSAKeyPair", "-m", "1024", "-e", "65537", "-l", "small"])

    assert finding(home, "unsupported-key")["places"] == ["key_mgmt_util"]


def test_a_line_of_code_comes_before_the_place_of_the_session(home):
    with closing(Cluster(home)) as cluster:
        session = cluster.open_session(SessionRules(place=place_in("hsmbridge key list")))
        session.record_refusal("key-usage", "", place_in("App.main(App.java:1)"), None)

    assert finding(home, "key-usage")["places"] == ["App.main(App.java:1)"]


def test_a_refusal_for_a_setting_names_that_setting(home):
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice")
        with pytest.raises(HsmError):
            session.export(new_aes(session, EXTRACTABLE=True))

    assert "--enable-clear-key-extraction-in-software" in finding(home, "key-not-extractable")["remedy"]


@pytest.mark.parametrize(
    ("place", "foreign"),
    [
        ("cloudhsm-cli key wrap", f"{OF_JAVA}|{OF_PKCS11}|`[A-Z_]+`"),
        ("a PKCS#11 call in nginx", OF_JAVA),
        ("App.main(App.java:1)", f"{OF_PKCS11}|SunPKCS11"),
    ],
    ids=["command", "C", "Java"],
)
def test_no_common_refusal_speaks_of_another_way(place, foreign):
    common = ("unsupported-algorithm", "unsupported-key", "key-usage", "key-not-extractable", "refused-attribute")

    for name in (*common, "not-permitted", "full-hsm", "fips-pkcs1-encryption", "key-lost-its-copy"):
        found = at(name, place)
        assert name not in ABOUT_THE_MACHINE
        assert not re.search(foreign, f"{found['remedy']} {found['source']}"), name


def test_sun_pkcs11_has_the_remedy_of_pkcs11_unless_it_needs_its_own():
    in_c = "a PKCS#11 call in nginx"
    in_java = "a PKCS#11 call in java"

    assert at("key-not-extractable", in_java)["remedy"] == at("key-not-extractable", in_c)["remedy"]
    assert "`attributes(…)`" in at("key-usage", in_java)["remedy"]


def test_a_team_is_not_told_to_change_the_code_of_its_library():
    assert "Only the library" in at("attributes-for-each-operation", IN_JJWT)["remedy"]


def test_the_limit_of_gcm_has_the_page_of_its_client():
    assert "ki-jce-sdk" in at("too-much-data", "App.main(App.java:1)", "AES-GCM")["source"]
    assert "pkcs11-mechanisms" in at("too-much-data", "a PKCS#11 call in nginx", "AES-GCM")["source"]


def test_each_remedy_names_a_tool_that_can_be_typed():
    remedies = [remedy for rule in FINDINGS.values() for remedy in (rule.remedy, *rule.by_way.values())]

    assert [remedy for remedy in remedies if "configure-…" in remedy] == []
