"""The ways in which programs reach an HSM. The place of a finding tells which one it was."""

import re
from enum import StrEnum

JDK_TOOLS = frozenset({"keytool", "jarsigner"})
"""The places of findings in the JDK's own tools."""

# Words of the places that Java's Place writes, if a library has made the call.
_CALLED_FROM = ", called from "
WITH_KEY_FROM = ", with a key from "
IN_A_LIBRARY = ", in a library"

_BEFORE_TEST = " from "
_ANY_FUNCTION = "a PKCS#11 call"
_PKCS11_CALL = re.compile(rf"(?:C_\w+(?: or C_\w+)?|{_ANY_FUNCTION})(?: in (?P<program>.*?)(?:\.exe)?)?")
_LAUNCHERS = ("java", "javaw")
_JAVA_PROGRAM = "a Java program"
_JVMS = {*JDK_TOOLS, *_LAUNCHERS, _JAVA_PROGRAM}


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


def program_words(process: str) -> str:
    """Return what to call a process. The name ``java`` would read like a place in the team's code."""
    return _JAVA_PROGRAM if process.removesuffix(".exe") in _LAUNCHERS else process


def pkcs11_place(program: str, function: str = _ANY_FUNCTION) -> str:
    """Return the place of a call of PKCS#11, whose module knows at most the name of its process."""
    return f"{function} in {program_words(program)}" if program else function


def way_of(place: str) -> Way:
    """Return the way in that a place names."""
    own = place.partition(_BEFORE_TEST)[0]
    if call := _PKCS11_CALL.fullmatch(own):
        return Way.SUNPKCS11 if call["program"] in _JVMS else Way.PKCS11
    if way := _WAY_OF_PROGRAM.get(own.partition(" ")[0]):
        return way
    is_in_library = any(words in place for words in (_CALLED_FROM, WITH_KEY_FROM, IN_A_LIBRARY))
    return Way.LIBRARY if is_in_library else Way.CODE


def is_whole_program(place: str) -> bool:
    """Return whether a place names only a program or a command, and neither a call nor the test that has run it."""
    return _BEFORE_TEST not in place and (place.startswith(_ANY_FUNCTION) or place.partition(" ")[0] in _WAY_OF_PROGRAM)
