"""Java writes numbers with the digits of the user's locale, such as Persian ones, unless the code avoids that."""

import re

from support.paths import ROOT

_BY_LOCALE = re.compile(
    r"%[-+#0-9$,.(]*[deftg]"  # java.util.Formatter; %s and %x are the same everywhere
    r"|\b(?:MessageFormat|NumberFormat|DecimalFormat|SimpleDateFormat)\b"
    r"|\.to(?:Lower|Upper)Case\(\)"
)


def test_no_java_source_formats_by_the_default_locale():
    sources = [file for file in ROOT.glob("java/**/src/main/**/*.java") if "build" not in file.relative_to(ROOT).parts]
    sources += ROOT.glob("bridge/locate/*.properties")
    assert any(source.name == "HsmBridgeContainer.java" for source in sources)

    found = [(source.name, use) for source in sources for use in _BY_LOCALE.findall(source.read_text())]

    assert found == []
