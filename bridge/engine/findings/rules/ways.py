"""The ways in which programs reach an HSM. The place of a finding tells which one it was."""

from enum import StrEnum

from bridge.engine.findings.places import Place

JDK_TOOLS = frozenset({"keytool", "jarsigner"})

_LAUNCHERS = ("java", "javaw")


class Way(StrEnum):
    """A way in. Its users can change different things: code, options of a command, or a configuration."""

    CODE = "your code"  # of Java, or without a place
    LIBRARY = "a library"
    JDK_TOOL = "keytool and jarsigner"
    PKCS11 = "PKCS#11"
    SUNPKCS11 = "SunPKCS11"
    COMMAND = "cloudhsm-cli"
    SDK3 = "the tools of SDK 3"


_WAY_OF_PROGRAM = {
    **dict.fromkeys(JDK_TOOLS, Way.JDK_TOOL),
    **dict.fromkeys(("cloudhsm-cli", "hsmbridge"), Way.COMMAND),
    **dict.fromkeys(("cloudhsm_mgmt_util", "key_mgmt_util"), Way.SDK3),
}


KNOWN_PROGRAMS = frozenset({*_WAY_OF_PROGRAM, *_LAUNCHERS})


def is_launcher(process: str) -> bool:
    """Return whether a process is a JVM that does not tell which program it runs."""
    return process.removesuffix(".exe") in _LAUNCHERS


def way_of(place: Place) -> Way:
    """Return the way in that a place names."""
    if place.function:
        is_jvm = is_launcher(place.program) or place.program.removesuffix(".exe") in JDK_TOOLS
        return Way.SUNPKCS11 if is_jvm else Way.PKCS11
    if place.library or place.key_origin:
        return Way.LIBRARY
    return _WAY_OF_PROGRAM.get(place.program, Way.CODE)
