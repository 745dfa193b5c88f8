"""A line that can mean two things gives no HSM anything: it is refused, and each meaning has a spelling."""

import re
from datetime import UTC, datetime
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bridge.engine import HsmError
from bridge.properties.reading import parse_properties, read_properties
from bridge.twin.plan import plan_as_read, plan_of


def refusal(file):
    with pytest.raises(HsmError) as caught:
        plan_of(properties=read_properties(file))
    return caught.value.message


def certificate(save, options):
    return plan_of(properties=read_properties(save(f"key.a = p256 {options}"))).properties.keys["a"].certificate


def assert_mended(save, line, mended, encoding="utf-8"):
    before = "user.batch = test-password\r\nkey.root = p256 purpose=ca\r\n"
    plan_as_read(properties=read_properties(save(f"{before}{line} \r\n", encoding)))

    message = refusal(save(f"{before}{line} \r\n", encoding))

    assert "hsmbridge.properties, line 3: " in message
    assert message.rstrip().endswith(f" For example: {mended}")
    assert plan_of(properties=read_properties(save(before + mended, encoding))).refusals == ()


@pytest.mark.parametrize(
    ("line", "mended"),
    [
        ("key.a = hmac 32 extractable=false", "key.a = generic-secret 256 extractable=false"),
        ("KEY.a=Generic-Secret 64", "key.a = generic-secret 512"),
        ("key.password-key = hmac 16", "key.password-key = generic-secret 128"),
        (r"key.DOM\name = aes 256", r"key.DOM\\name = aes 256"),
        ("key.\u201da\u201d = aes 256", 'key."a" = aes 256'),
        ("key.a = HMAC-104", "key.a = generic-secret 832"),
        ("keystore = build #1/keys.p12", 'keystore = "build #1/keys.p12"'),
        ("ca = build # 1/ca.pem", 'ca = "build # 1/ca.pem"'),
        ("report-folder = build #2", 'report-folder = "build #2"'),
        ("keystore = \u201cmy keys.p12\u201d", 'keystore = "my keys.p12"'),
        ("key.\u201cmy key\u201d = aes 256", 'key."my key" = aes 256'),
        ("key.a = p256 public-label=\u2018b\u2019", 'key.a = ec p256 public-label="b"'),
        ("certificate.root = not-after=2030-12-31+01:00", "certificate.root = not-after=2030-12-31T23:59:59+01:00"),
    ],
)
def test_a_line_is_refused_with_the_mended_one(save, line, mended):
    assert_mended(save, line, mended)


@pytest.mark.parametrize(
    ("options", "mended"),
    [
        ("subject=CN=Shop not-after 2021-12-31", "subject=CN=Shop not-after=2021-12-31"),
        ("subject=CN=Shop, notAfter\t-1d id=01", "subject=CN=Shop not-after=-1d id=01"),
        ("subject=CN=Shop NOT_BEFORE: 2021-01-01", "subject=CN=Shop not-before=2021-01-01"),
        ("subject=CN=Shop Not After 2021-12-31", "subject=CN=Shop not-after=2021-12-31"),
        ("subject=/O=a/CN=Shop --not-after 2021-12-31", "subject=/O=a/CN=Shop not-after=2021-12-31"),
        ("subject=CN=My CA purpose ca issuer root", "subject=CN=My CA purpose=ca issuer=root"),
        ("subject=CN=Shop Purpose serverAuth", "subject=CN=Shop purpose=serverAuth"),
        ("subject=CN=Shop names shop.example.com", "subject=CN=Shop names=shop.example.com"),
        ("subject=CN=Shop owner batch", "subject=CN=Shop owner=batch"),
        ("subject=CN=Shop id 01", "subject=CN=Shop id=01"),
        ("subject=CN=Shop public-label b", "subject=CN=Shop public-label=b"),
        ("subject=CN=Shop extractable no", "subject=CN=Shop extractable=no"),
        ("subject=CN=Shop Extractable False", "subject=CN=Shop extractable=False"),
        ("subject=CN=Shop CKA_SIGN false", "subject=CN=Shop sign=false"),
        ("subject=CN=Shop sensitive extractable", "subject=CN=Shop sensitive extractable=true"),
        ("subject=CN=Shop;not-after=2021-12-31", "subject=CN=Shop not-after=2021-12-31"),
        ("subject=CN=Shop not-afer 2021-12-31", "subject=CN=Shop not-after=2021-12-31"),
        ("subject=CN=Shop not\u2013after2021-12-31", "subject=CN=Shop not-after=2021-12-31"),
        ("subject=CN=Shop PURPOSE CA", "subject=CN=Shop purpose=CA"),
        ("subject=CN=Shop OWNER Batch", "subject=CN=Shop owner=Batch"),
        ("subject=CN=Shop Issuer root", "subject=CN=Shop issuer=root"),
        ("subject=CN=Shop Names 10.0.0.7", "subject=CN=Shop names=10.0.0.7"),
        ("public-label=b #1", 'public-label="b #1"'),
        ('subject="CN=a + 2.5.4.11=b"', "subject=CN=a + OID.2.5.4.11=b"),
        (r'subject="CN=a + OU=b, O=x\\, Inc"', 'subject=CN=a + OU=b, O="x, Inc"'),
        ("not-after=2030-W01-1+01:00", "not-after=2030-W01-1T23:59:59+01:00"),
        ("subject=CN=Device #1, O=b purpose=ca", 'subject=CN="Device #1", O=b purpose=ca'),
        ('subject="CN=a + OU=b"', "subject=CN=a + OU=b"),
        ("subject='CN=a + ou=b, O=Example, Inc.' id=01", 'subject=CN=a + OU=b, O="Example, Inc." id=01'),
        ("subject=CN=a+OU=b", "subject=CN=a + OU=b"),
        ("subject=CN=a + ou=b", "subject=CN=a + OU=b"),
        ('subject="CN=a O=b"', "subject=CN=a, O=b"),
        ("subject=CN=a/emailAddress=a@b.test", "subject=CN=a, EMAILADDRESS=a@b.test"),
        ("not-after=2030-12-31+01:00", "not-after=2030-12-31T23:59:59+01:00"),
        ("not-before='2020-01-01-0500'", "not-before=2020-01-01T00:00-0500"),
        ("not-after=2030-12-31/12:00", "not-after=2030-12-31T12:00"),
        ("not-before=20200101+01 subject=CN=a+C=DE", "not-before=20200101T00:00+01 subject=CN=a + C=DE"),
    ],
)
def test_an_option_is_refused_with_the_mended_line(save, options, mended):
    assert_mended(save, f"key.a = p256 {options}", f"key.a = ec p256 {mended}")


@pytest.mark.parametrize(
    ("line", "mended"),
    [
        ("key.\u20acuro = aes 256", r"key.\u20acuro = aes 256"),
        ("key.a = p256 subject=CN=Joe\u2019s Caf\xe9", r"key.a = p256 subject=CN=Joe\u2019s Caf\u00e9"),
        ("key.a = p256 public-label=\u201cb\u201d", 'key.a = p256 public-label="b"'),
        ("key.a = p256 subject=\u201cCN=Shop\u201d", 'key.a = p256 subject="CN=Shop"'),
        ("key.a #\u20ac = aes 256", r"key.a #\u20ac = aes 256"),
        ('key.a = p256 subject="CN=a #\u20ac"', r'key.a = p256 subject="CN=a #\u20ac"'),
        ("accept.hkdf = It\u2019s a demo", r"accept.hkdf = It\u2019s a demo"),
        ("# \xe4\rkey.\xc3\xa4 = aes 256", r"key.\u00e4 = aes 256"),
    ],
)
def test_a_garbled_line_is_refused_with_its_escapes(save, line, mended):
    message = refusal(save(line, "cp1252"))

    assert "save the file as UTF-8" in message
    assert message.endswith(f" For example: {mended}")
    assert plan_of(properties=read_properties(save(mended, "cp1252"))).refusals == ()


@pytest.mark.parametrize(
    "text",
    [
        "user.app = s3cr3t \u20ac pass",
        "keystore = build #1/\\\nuser.app = s3cr3t",
        "key.a = p256 subject=CN=a+OU=b \\\nuser.app s3cr3t",
    ],
)
def test_no_refusal_has_a_password(save, text):
    message = refusal(save(text, "cp1252"))

    assert "line 1: " in message
    assert "s3cr3t" not in message


def test_a_network_share_is_refused_where_it_would_be_a_local_folder(save):
    assert "only Windows can open" in refusal(save(r"ca = \\server\share\ca.pem"))


@pytest.mark.parametrize(
    "line",
    [
        "key.\xe4 = aes 128 # 5 \u20ac",
        "# \u201cproduction\u201d",
        "key.a = hmac 112",
        "key.a = p256 subject=CN=\xabCAF\xc9\xbb",
        r"key.a\ b = p256 # C:\temp",
        "keystore = target/keys.p12 #1234",
        'keystore = "build" #1/keys.p12',
        "keystore = keys # for Jetty",
        "key.a = p256 id=01 #1",
    ],
)
def test_a_line_with_one_meaning_is_read(save, line):
    assert read_properties(save(line, "cp1252")).ambiguous == []


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        ("CN=General Purpose CA", "CN=General Purpose CA"),
        ("CN=Code Sign CA, O=Example Private Ltd", "CN=Code Sign CA,O=Example Private Ltd"),
        ("CN=Device ID 01", "CN=Device ID 01"),
        ("CN=Shop ID card", "CN=Shop ID card"),
        ("CN=Acme Shared services", "CN=Acme Shared services"),
        ("CN=Card Issuer v2", "CN=Card Issuer v2"),
        ("CN=Acme code sign", "CN=Acme code sign"),
        ("CN=Single Sign on", "CN=Single Sign on"),
        ("CN=a not-valid name", "CN=a not-valid name"),
        ("CN=api token", "CN=api token"),
        ("CN=test issuer", "CN=test issuer"),
        ("CN=owner of the key wrap service", "CN=owner of the key wrap service"),
        ("CN=R+D # the shop", r"CN=R\+D"),
        ('"CN=Shop not-after 2021-12-31"', "CN=Shop not-after 2021-12-31"),
        ('CN="Shop not-after 2021-12-31"', "CN=Shop not-after 2021-12-31"),
        ('CN="Device #1"', "CN=Device #1"),
        ("CN=a + OU=b", "CN=a+OU=b"),
        ('CN="a + OU=b"', r"CN=a \+ OU=b"),
        (r"CN=a\\+OU=b", r"CN=a\+OU=b"),
    ],
)
def test_each_subject_has_a_spelling(save, written, meant):
    assert certificate(save, f"subject={written}").subject.rfc4514_string() == meant


def test_both_dates_of_the_refusal_are_read(save):
    options = re.findall(r"not-after=[^\s`]+", refusal(save("key.a = p256 not-after=2030-12-31+01:00")))

    assert [certificate(save, each).not_after for each in options] == [
        datetime(2030, 12, 31, 1, tzinfo=UTC),
        datetime(2030, 12, 31, 22, 59, 59, tzinfo=UTC),
    ]


def test_a_short_secret_needs_its_unit_and_no_fips_mode(save):
    (kind,) = re.findall("`(.*)`", refusal(save("key.a = hmac 32")))

    assert read_properties(save(f"key.a = {kind}")).keys["a"].attributes["key-length-bytes"] == 4
    assert plan_of(properties=read_properties(save(f"key.a = {kind}"))).refusals == ()
    assert "line 2: FIPS mode generates no secret of under 112 bits" in refusal(save(f"mode = fips\nkey.a = {kind}"))


_PIECES = ["CN=a", "OU=b", "o=c, d", "Shop", "purpose ca", "not-after +1d", "#1", "sign", "L=e"]


@given(st.lists(st.tuples(st.sampled_from([" ", ", ", "+", " + ", "/"]), st.sampled_from(_PIECES)), max_size=4))
def test_following_the_refusals_of_a_subject_comes_to_an_end(pieces):
    line = "key.a = p256 subject=CN=x" + "".join(map("".join, pieces))
    seen = set()
    while line not in seen:
        seen.add(line)
        try:
            ambiguous = parse_properties(Path("file"), line.encode()).ambiguous
        except HsmError:
            return
        if not ambiguous:
            return
        line = ambiguous[0].mended

    pytest.fail(f"The mended line is refused again: {line}")
