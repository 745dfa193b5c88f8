"""The file is read as people type and save it, and a mistake gets its line, its cause and an example."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from jpype import JClass

from bridge.engine import HsmError
from bridge.jvm.host import ensure_jvm
from bridge.properties.lines import lines_of, unescaped
from bridge.properties.reading import read_properties
from bridge.properties.settings import SETTINGS
from bridge.twin.plan import plan_of
from properties.clusters import meaning
from support.encodings import UNREAD_UNICODE, in_unread_unicode

FILE = """mode = fips
# Production
hsms = 3
twin = src/test/production, keys.json
configure-jce = --enable-ecdh-without-kdf --default-retry-mode off
user.orders = Grüße #1 = zwei
user.batch = test-password
environment-login = batch
accept.hkdf = Only in tests
expect.ecdsa-p1363 = A probe
fail-on = fails
key.Schlüssel = ec secp256r1 subject="CN=Müller"
keystore = target/keys.p12
"""


def refusal(file):
    with pytest.raises(HsmError) as caught:
        plan_of(properties=read_properties(file))
    return caught.value.message


def test_the_keys_of_version_0_6_mean_what_they_meant(save):
    file = read_properties(save(FILE))

    assert (file.hsm_type, file.mode, file.hsms, file.fail_on) == (None, "fips", 3, "fails")
    assert [each.path for each in file.twin] == [Path.cwd() / "src/test/production", Path.cwd() / "keys.json"]
    assert file.jce == {"enable_ecdh_without_kdf": True, "default_retry_mode": "off"}
    assert list(file.logins.items()) == [("batch", "test-password"), ("orders", "Grüße #1 = zwei")]
    assert (file.accepted, file.expected) == ({"hkdf": "Only in tests"}, {"ecdsa-p1363": "A probe"})


def test_an_empty_value_names_nothing(save):
    file = read_properties(save("mode =\nhsms = # later\nfail-on\ntwin = ''"))

    assert (file.mode, file.hsms, file.fail_on, file.twin) == (None, None, "may-fail", ())


@pytest.mark.parametrize(
    ("text", "wants"),
    [("", False), (FILE.partition("key.")[0], False), ("keystore =", True), ("key.a = aes 128", True)],
)
def test_only_the_new_keys_ask_for_files(save, text, wants):
    assert read_properties(save(text)).wants_files == wants


@pytest.mark.parametrize(("line", "options"), [("", {"enable_ecdh_without_kdf": True}), ("configure-pkcs11 =", {})])
def test_the_library_has_the_providers_switches_only_without_a_line_of_its_own(save, line, options):
    assert read_properties(save(f"configure-jce = --enable-ecdh-without-kdf\n{line}")).library_options == options


def test_a_twin_is_found_in_the_working_directory_and_then_beside_the_file(save):
    for folder in ("both", "resources/both", "resources/beside"):
        Path(folder).mkdir()

    twin = read_properties(save("twin = both, classpath:beside, beside")).twin

    assert [each.path for each in twin] == [Path.cwd() / "both", *[Path.cwd() / "resources/beside"] * 2]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "latin-1"])
def test_each_encoding_with_the_line_ends_of_windows(save, encoding):
    saved = read_properties(save(FILE.replace("\n", " \t\r\n"), encoding))

    assert meaning(saved) == meaning(read_properties(save(FILE)))


@in_unread_unicode
def test_another_form_of_unicode_is_named(save, encoding):
    file = save(FILE, encoding)

    assert f"{file} cannot be read: {UNREAD_UNICODE}." in refusal(file)


@pytest.mark.parametrize(
    ("usual", "other"),
    [
        ("mode = fips", "Mode: FIPS"),
        ("mode = fips", 'mode="fips"'),
        ("mode = fips", "mode = fips # as in production"),
        ("mode = fips", "mode\xa0=\xa0fips"),
        ("mode = non-fips", "mode = NON_FIPS"),
        ("hsm-type = hsm1.medium", "hsmType = hsm1.medium"),
        ("fail-on = may-fail", "fail_on = MAY_FAIL"),
        ("twin = src/test/users", r"twin = src\test\users"),
        ("twin = src/test/new", r"twin = src\\test\\new"),
        ("twin = src/zäh", r"twin = src/z\u00e4h"),
        ("user.app = password", "USER.App = password"),
        ("user.app = password😀", r"user.app = password\ud83d\ude00"),
        ("configure-jce = --enable-ecdh-without-kdf", "configure-jce = --enable-ecdh-without-kdf,"),
        ("configure-pkcs11 = --aes-key-wrap-mapping=no-pad", "configurePkcs11 --aes-key-wrap-mapping no-pad"),
        ("key.a = ec secp256r1", "KEY.a: EC P-256 # receipts"),
        ("key.a = ec secp256r1", 'key.a="prime256v1"'),
        ("key.a = ec ed25519", "key.a = Ed25519"),
        ("key.a = rsa 2048", "key.a = RSA_2048"),
        ("key.a = rsa 2048", "key.a = rsa, 2048 bits"),
        ("key.a = ml-dsa 65", "key.a = ML-DSA-65"),
        ("key.a = des3", "key.a = DESede 168"),
        ("key.a = aes 256 sign=false wrap=false", "key.a=AES-256, CKA_SIGN = False, \\\n  wrap='no'"),
        ("key.a = aes 256 sign=false", 'key.a = "aes 256 sign=false" # data'),
        ("key.a = aes 256 shared=b,c id=0x01", "key.a = aes 256 shared=B, c, id=01"),
        (r"key.my\ app\:a=aes 256", "key.my app:a = aes 256"),
        ('key.a = p256 subject="CN=a b,O=c"', "key.a = p256 subject=\u201ccn = a b, o=c\u201d"),
        ("key.a = p256 subject=CN=a,O=c", "key.a = p256 subject=/O=c/CN=a"),
        ("key.a = p256 names=a.test,10.0.0.1", "key.a = p256 names=DNS:A.test, IP:10.0.0.1"),
        ("key.a = p256 public-label=b sign=false", "key.a = p256,public-label=b,sign=false"),
        ("key.a = p256 subject=CN=a,ST=b", """key.a = p256 subject='CN="a"; S=b'"""),
        ('key.a = p256 subject="CN=My Shop,O=c" id=01', "key.a = p256 subject=CN=My Shop, O=c id=01 # the shop"),
        ('key.a = p256 subject="O=a, Inc." id=01', 'key.a = p256 subject="O="a, Inc."", id=01'),
        ('key.a = p256 subject="DNQ=a=" names=b', 'key.a = p256 subject="DNQ=a=" names="b"'),
        ("key.a = p256 subject=organizationIdentifier=a", "key.a = p256 subject=OID.2.5.4.97=a"),
        ("key.a = p256 names=urn:a:b,a@b.test", "key.a = p256 names=URI:urn:a:b, email:a@b.test"),
        ("key.a = p256 purpose=timeStamping", "key.a = p256 purpose=time-stamping"),
        ("key.a = p256 purpose=ca,serverAuth", "key.a = p256 purpose=CA, 1.3.6.1.5.5.7.3.1"),
        ("key.a = p256 not-before=2020-01-01", "key.a = p256 notBefore=2020-01-01T01:00+01:00"),
        ("key.a = p256 not-after=2020-01-01", "key.a = p256 not-after=2020-01-01T23:59:59Z"),
        ("key.orders:signing = ec p256 id=01", "key.orders:signing=ec p256 id=01"),
        ("key.my key = aes 256", "key.my key=aes 256"),
        (r"key.a\: b = aes 256", "key.a: b = aes 256"),
        ("key.a:rsa = rsa 2048", "key.a:rsa=rsa 2048"),
        ("key.a = aes 256 id=01", "key.a:aes 256 id=01"),
        ("certificate.a:b = names=c", "certificate.a:b=names=c"),
        ("certificate.a = names=c", "certificate.a:names=c"),
        ("label.a.p12:b = c", "label.a.p12:b=c"),
        ("import.test/new keys.p12 = a", "import.test/new keys.p12=a"),
        ("import.classpath:test/new keys.p12 = a", "import.classpath:test/new keys.p12=a"),
        ("twin = /data/a", r"twin = \\data\\a"),
        ("keystore =", "keystore = true"),
        ("certificate.* =", "certificate.* = true"),
        ("keystore = target/new.p12", r'keyStore = "target\new.p12" # for Jetty'),
        ("keystore.tls = a, b", "KeyStore.TLS:a ,b, # for Kafka"),
        ("keystore.tls = a, b", "key-store.tls\t=\t'a', \\\r\n  \"b\", a"),
        ("keystore-password = changeit", "keystore.password = changeit"),
        ("keystore-password = changeit", "KeyStore.Password = changeit"),
        ("keystore.a = b\nkeystore-path.a = c/d.p12", "keystore.a = b\nkeystorePath.A = c\\d.p12 # here"),
        ("pkcs11-library = a.so", "pkcs11.library = a.so"),
        ("keystore-password = changeit", "key-store-password=changeit"),
        ("import.test/new keys.p12 = a", r"import.test\new keys.p12 = a"),
    ],
)
def test_other_spellings(save, usual, other):
    Path("test").mkdir()
    Path("test/new keys.p12").touch()

    assert meaning(read_properties(save(other))) == meaning(read_properties(save(usual)))


@given(st.lists(st.sampled_from([*"abt=: \t#!\n\r", "\\\\", "\\t", "\\=", "\\ a", "a\\\n", "\\u00e4", "\r\n"])))
def test_lines_are_split_as_the_jdk_does(pieces):
    ensure_jvm()
    text = "".join(pieces)
    theirs = JClass("java.util.Properties")()
    theirs.load(JClass("java.io.StringReader")(text))

    ours = {tuple(map(unescaped, line.split())) for line in lines_of(Path(), text.encode())}

    expected = {(str(key).strip(), str(theirs[key]).strip()) for key in theirs}
    assert expected <= ours
    assert dict(ours).keys() == dict(expected).keys()


@pytest.mark.parametrize(
    ("key", "nearest"),
    [
        ("hsm", "hsms"),
        ("type", "hsm-type"),
        ("clusterMode", "mode"),
        ("hsmbridge.twin", "twin"),
        ("users.alice", "user.NAME"),
        ("user", "user.NAME"),
        ("accepted.search-for-each-operation", "accept.NAME"),
        ("login", "environment-login"),
        ("configure", "configure-jce"),
        ("keys.receipts", "key.LABEL"),
        ("import", "import.FILE"),
        ("keystroe", "keystore"),
    ],
)
def test_an_unknown_key_names_the_nearest(save, key, nearest):
    assert f'line 1: There is no key "{key}". The nearest is {nearest},' in refusal(save(f"{key} = a secret"))


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("environment-login = true", "no line user.NAME has it"),
        ("fail-on = always", "There is no 'always': choose may-fail, fails or never"),
        ("hsms = 99", "A cluster has 1 to 28 HSMs"),
        ("configure-jce = --enable-ecdh", "The nearest is --enable-ecdh-without-kdf"),
        ("configure-jce = -a 10.0.0.1", "Leave out addresses"),
        ("configure-jce = --enable-certificate-storage", "It belongs to configure-pkcs11"),
        ("key. = aes 256", "lacks its label"),
        ("key.a =", "begins with its type"),
        ("key.a = dsa 1024", "begins with its type"),
        ("key.a = aes 32", "128, 192 or 256 bits"),
        ("key.a = ec brainpoolP256r1", "secp256r1"),
        ("key.a = rsa 1024", "FIPS mode, which has no RSA keys below 2048 bits"),
        ("key.a = ed25519", "FIPS mode"),
        ("key.a = aes 256 extractible=false", "The nearest is extractable"),
        ("key.a = aes 256 extractable", "with a value"),
        ("key.a = aes 256 sign=perhaps", "true or false"),
        ("key.a = aes 256 token=false", "token is true"),
        ("key.a = aes 256 subject=CN=a", "has no 'subject'"),
        ("key.a = aes 256 id=one", "hexadecimal"),
        ("key.a = aes 256 shared=nobody", "no crypto user 'nobody'"),
        ("key.a = p256 public-label=My Shop", "needs quotes"),
        ("key.a = p256 subject=Shop", "KEYWORD=VALUE"),
        ("key.a = p256 subject=C=Österreich", "only letters, digits"),
        pytest.param("key.a = p256 subject=CN=a" + ', O="b' * 2000, "at most 10,000 characters", id="long subject"),
        ("key.a = p256 ca=true", "subject, names, purpose, issuer"),
        ("key.a = p256 subject=CN=Shop extractable false", "Give extractable with a value"),
        ("key.a = p256 subject=CN=Shop extractable:false", "Give extractable with a value, after `=`"),
        ("key.a = p256 names=https://a.test/{id}", "a URI"),
        ("key.a = p256 purpose=tls", "serverAuth, clientAuth"),
        ("key.a = p256 purpose=timeStamping,ca", "no other purpose"),
        ("key.a = p256 not-after=31.12.2030", "2030-12-31"),
        ("key.a = p256 not-after=+9999999d", "2030-12-31"),
        ("key.a = p256 not-before=1949-01-01", "from 1970 on"),
        ("key.a = p256 names=a.test:443", "without a port"),
        ("key.a = p256 subject=SERIALNUMBER=a_b", "SERIALNUMBER have only"),
        ("key.a = p256 subject=DC=ü", "in ASCII"),
        ("key.a = p256 public-label= sign=false", "with a value"),
        ("key.a.extractable = false", "in the same line"),
        ("key.store.password = changeit", "keystore-password"),
        ("keystore = $HOME/keys.p12", "without placeholders"),
        ("key.a = p256 public-label=b, extractible=false", "Check the name of the next option"),
        ("certificate.a =", "No private key has the label 'a'"),
        ("keystore = target/${fork}.p12", "without placeholders"),
        ("keystore-password = Grüße", "ASCII"),
        (r"user.orders = pass\unknown", "four hexadecimal digits"),
    ],
)
def test_a_mistake_gets_its_line_its_cause_and_an_example_that_works(save, line, cause):
    before = "mode = \\\n  fips\n\nuser.app = test-password\n"

    message, _, example = refusal(save(before + line)).partition(" For example: ")

    assert "hsmbridge.properties, line 5: " in message
    assert cause in message
    assert example
    assert plan_of(properties=read_properties(save(before + example))).mode == "fips"


@pytest.mark.parametrize(
    ("line", "example"),
    [
        ("key.a = aes 32 extractable=false", "key.a = aes 256 extractable=false"),
        ("key.a = aes 16 bytes", "key.a = aes 128"),
        ("key.a = aes 256 extractible=no id=01", "key.a = aes 256 extractable=no id=01"),
        ("key.a = aes 256 id=one colour=red extractable=false", "key.a = aes 256 id=0x01 extractable=false"),
        ("key.a = dsa extractable=false", "key.a = rsa 2048 extractable=false"),
        ("key.a = rsa 1024 subject=CN=a b extractable=false", "key.a = rsa 2048 subject=CN=a b extractable=false"),
        ("key.a.extractable = false", "key.a = rsa 2048 extractable=false"),
        ("key.orders:signing=ec p999 sign=true", "key.orders:signing = ec secp256r1 sign=true"),
        ("key.my key = dsa", "key.my key = rsa 2048"),
        ("key.a = aes 256 sign=treu wrap=flase", "key.a = aes 256 sign=true wrap=false"),
        ("key.a = p256 purpose=server names=user.a.test", "key.a = ec p256 purpose=serverAuth names=user.a.test"),
        ("key.a = p256 subject='CN=b' not-after 2021-12-31", "key.a = ec p256 subject='CN=b' not-after=2021-12-31"),
        ("key.a = p256 subject=CN=b not-after:2021-12-31", "key.a = ec p256 subject=CN=b not-after=2021-12-31"),
        ("key.a = p256 not-after: 2021-12-31 id 02", "key.a = ec p256 not-after=2021-12-31 id=02"),
        ("key.a: aes 32 sign=false", "key.a = aes 256 sign=false"),
        ("certificate.a:b=names=c id=x", "certificate.a:b = names=c id=0x01"),
    ],
)
def test_an_example_keeps_the_label_and_the_options(save, line, example):
    assert refusal(save(f"mode = fips\n{line}")).endswith(f" For example: {example}")


@pytest.mark.parametrize(
    "line", ["key.my key=dsa", "key.my key : p256 sign=false", "key.orders:signing: p256", "certificate.a:b"]
)
def test_a_label_whose_end_is_in_doubt_gets_no_example(save, line):
    assert refusal(save(line)).endswith("If the label has a colon or a blank, write ` = ` after it.")


@pytest.mark.parametrize("line", ["twin=production", "import.test-keys.p12 = changeit"])
def test_the_line_that_failed_is_no_example(save, line):
    message = refusal(save(line))

    assert "line 1: " in message
    assert "example" not in message.partition("line 1: ")[2].replace(str(Path.cwd()), "")


@pytest.mark.parametrize("written", [r"\\server\share\a", r'"\\\\server\\share\\a"', "//server/share/a"])
def test_a_unc_path_keeps_its_server(save, written):
    assert read_properties(save(f"keystore = {written}")).keystore.path == Path("//server/share/a")


def test_a_path_in_quotes_may_have_what_begins_a_comment(save):
    file = read_properties(save('keystore = "build #1/keys.p12" # for Jetty\ntwin = "a #1", b#2 # two'))

    assert file.keystore.path == Path.cwd() / "build #1/keys.p12"
    assert [each.path.name for each in file.twin] == ["a #1", "b#2"]
    assert not file.ambiguous


CAUSES = {
    "#": "Put the value in quotes",
    "share": "only Windows can open",
    "encoding": "save the file as UTF-8",
}


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("twin = production #1", "#"),
        (r"twin = \\server\share\production", "share"),
        (r"import.\\server\share\keys.p12 = a", "share"),
        ("key.a = p256 subject=\u201cCN=a\u201d", "encoding"),
        ("import.\u20ac.p12 = a", "encoding"),
    ],
)
def test_an_error_names_what_was_read_otherwise(save, line, cause):
    assert CAUSES[cause] in refusal(save(line, "cp1252"))


def test_a_password_in_windows_1252_is_the_one_that_java_reads(save):
    ensure_jvm()
    file = save("user.app = pass\u20acword", "cp1252")
    theirs = JClass("java.util.Properties")()
    theirs.load(JClass("java.io.ByteArrayInputStream")(file.read_bytes()))

    assert read_properties(file).users == {"app": str(theirs["user.app"])}


def test_a_key_that_stands_twice_names_both_lines(save):
    assert "line 2: Line 1 has the same key" in refusal(save("mode = fips\nMode = non-fips"))


@pytest.mark.parametrize(
    "text",
    [
        "user.app = s3cr3t",
        "user.app = s3cr3t:s3cr3t",
        "user.app-s3cr3t",
        "user.apps3cr3t",
        "keystore-password =\n  s3cr3t==",
        "keystore-password = s3cr3tä",
        "environment-login = app:s3cr3t",
        "import = keys.p12 s3cr3t",
        "import.keys.p12s3cr3t",
        "mode = fips\\\nuser.app = s3cr3t",
        "twin = src\\test\\\nuser.app = s3cr3t",
        "key.a = aes 256 \\\nuser.app = s3cr3t",
        "mode = fips \\\nuser.app s3cr3t",
        "key.a = aes 256 owner=a\\\nuser.app=s3cr3t",
        "key.a = aes 256 shared=a,\\\nuser.app:s3cr3t",
        "key.a = p256 names=a,\\\nuser.app:s3cr3t",
        "configure-pkcs11 = --pin=app:s3cr3t",
        "key.a = aes 32 sign=true \\\nuser.app s3cr3t",
        "key.a = aes 32 \\\nkeystore-password = s3cr3t",
        "key.a = rsa 1 subject=CN=a\\\nuser.app=s3cr3t",
        "key.a = rsa 1 subject=CN=a \\\nuser.app s3cr3t",
        "key.a = rsa 1 public-label=a\\\nuser.app:s3cr3t",
        "key.a = p256 issuer=a\\\nuser.app:s3cr3t",
        "key.a = rsa 1 names=https://app:s3cr3t@a.test",
        "key.a: dsa \\\nuser.app: s3cr3t x=1",
        "label.a = b\\\nuser.app=s3cr3t",
    ],
)
def test_no_error_has_a_password(save, text):
    assert "s3cr3t" not in refusal(save(text))


def test_no_object_shows_a_password(save):
    plan = plan_of(properties=read_properties(save("user.app = test-password")))

    assert "test-password" not in repr(plan) + repr(plan.properties.lines)


def test_all_examples_of_the_table_are_read(save):
    Path("test-keys.p12").touch()

    file = read_properties(save("\n".join(each.example for each in SETTINGS.values())))

    assert file.lines.keys() == SETTINGS.keys()


def test_an_unknown_key_points_to_the_table(save):
    assert "/docs/reference/settings.md#all-settings lists all." in refusal(save("cluster-mode = fips"))
