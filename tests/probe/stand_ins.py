"""Jars that stand in for AWS's: hsmbridge's provider, with a few lines of its source replaced."""

import subprocess
import zipfile
from pathlib import Path
from typing import NamedTuple

from bridge.jvm import find_jdk, jar_path
from support.paths import ROOT
from support.short_lived import QUICK_START, for_tool

_SOURCES = ROOT / "java/src/main/java"
_OF_AWS = "com/amazonaws/cloudhsm/jce/provider"


class Change(NamedTuple):
    file: str
    old: str
    new: str


_NOT_HSMBRIDGE = Change(f"{_OF_AWS}/CloudHsmProvider.java", '"hsmbridge: keys in', '"A stand-in: keys in')

REFUSES_OAEP_LABELS = Change(
    "io/hsmbridge/spi/RsaCipher.java",
    'uses.recordFinding("oaep-label", transformation.name());',
    'throw new InvalidAlgorithmParameterException("No label at 10.1.2.3, " + System.getenv("HSM_PASSWORD"));',
)
NEEDS_AN_EXPONENT = Change(
    "io/hsmbridge/spi/RsaKeyPairGenerator.java",
    "onUse.run();\n    }",
    'throw new InvalidAlgorithmParameterException("No exponent.");\n    }',
)
HAS_P1363 = Change(
    "io/hsmbridge/spi/ServiceRow.java", "if (finding != null)", 'if (finding != null && !finding.equals("ecdsa-p1363"))'
)

LACKS_ONE_NAME = Change(
    f"{_OF_AWS}/CloudHsmProvider.java",
    "    return Services.withName(",
    '    if (algorithm.equals("AES-CMAC")) {\n      return null;\n    }\n    return Services.withName(',
)
IGNORES_OAEP_LABELS = Change(
    "io/hsmbridge/spi/RsaCipher.java",
    'uses.recordFinding("oaep-label", transformation.name());',
    "oaep = defaults.with(null, anyHash);",
)
ENCRYPTS_WITHOUT_LABELS = REFUSES_OAEP_LABELS._replace(
    new="if (isEncrypting()) { throw new InvalidAlgorithmParameterException(); }"
)
FAILS_ONCE = NEEDS_AN_EXPONENT._replace(
    new='if (System.setProperty("failed", "once") == null) { throw new InvalidAlgorithmParameterException(); }\n}'
)
LETS_SUNEC_TAKE_KEYS = Change(
    "io/hsmbridge/key/ProviderSelectionGuard.java",
    "return KeyRead.ofOtherProvider().filter(read -> !isAllowed(key, read));",
    "return Optional.empty();",
)
SECOND_PROVIDER_IS_EMPTY = Change(
    f"{_OF_AWS}/CloudHsmProvider.java",
    "      ReplaceableProvider.removeOffered();",
    '      if (System.setProperty("created", "once") != null) { clear(); }',
)
STORES_NO_HMAC_SHA1 = Change(
    "io/hsmbridge/spi/KeyStoreEntrySetter.java",
    "    Engine engine = connection.engine();\n    long handle;",
    '    if (key.getAlgorithm().equals("HmacSHA1")) { throw new KeyStoreException(); }\n'
    "    Engine engine = connection.engine();\n    long handle;",
)
BOXES_A_PARAMETER = Change(f"{_OF_AWS}/AesCmacKdfFixedInputData.java", "Data(int counter", "Data(Integer counter")
RETURNS_ANOTHER_TYPE = Change(
    f"{_OF_AWS}/KeyStoreWithAttributes.java", "public List<Key> getKeys(", "public java.util.Collection<Key> getKeys("
)


def stand_in(folder: Path, *changes: Change) -> Path:
    """Return a jar in a new folder. It does not say that it is hsmbridge's, so its results count."""
    texts = {}
    for file, old, new in (_NOT_HSMBRIDGE, *changes):
        text = texts.get(file) or (_SOURCES / file).read_text(encoding="utf-8")
        assert text.count(old) == 1, (file, old)
        texts[file] = text.replace(old, new)

    folder.mkdir()
    for file, text in texts.items():
        (folder / Path(file).name).write_text(text, encoding="utf-8")
    javac = [find_jdk() / "bin/javac", *for_tool(*QUICK_START), "-encoding", "UTF-8", "-proc:none", "--release", "17"]
    subprocess.run([*javac, "-cp", jar_path(), "-d", folder, *folder.glob("*.java")], check=True)

    jar = folder / "cloudhsm-jce-5.18.0.jar"
    with zipfile.ZipFile(jar_path()) as original, zipfile.ZipFile(jar, "w") as copy:
        for name in original.namelist():
            compiled = folder / name
            copy.writestr(name, compiled.read_bytes() if compiled.exists() else original.read(name))
    return jar
