"""Compare ``read_call`` with the JDK's own readers, in the JVM of this program: ``python spellings.py COUNT``.

It prints each difference, and then how many calls it has compared. The names of options come from the JDK too.
"""

import itertools
import os
import random
import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import jpype

from bridge.jvm import find_jdk, start
from bridge.jvm.signals import open_to_python
from bridge.jvm.tool_call import read_call

MAIN = {"keytool": "sun.security.tools.keytool.Main", "jarsigner": "sun.security.tools.jarsigner.Main"}
FIELDS = {
    "keytool": {
        **{"ksfname": "-keystore", "storetype": "-storetype", "storePass": "-storepass", "keyPass": "-keypass"},
        **{"srcksfname": "-srckeystore", "srcstoretype": "-srcstoretype", "srcstorePass": "-srcstorepass"},
        **{"alias": "-alias", "dest": "-destalias", "dname": "-dname", "newPass": "-new", "filename": "-file"},
        **{"infilename": "-infile", "outfilename": "-outfile", "providerName": "-providername"},
        **{"srcProviderName": "-srcprovidername", "srckeyPass": "-srckeypass", "noprompt": "-noprompt"},
        **{"protectedPath": "-protected", "srcprotectedPath": "-srcprotected", "cacerts": "-cacerts"},
    },
    "jarsigner": {"keystore": "-keystore", "storepass": "-storepass", "tsaUrl": "-tsa", "tsaAlias": "-tsacert"},
}
WITHOUT_KEYSTORE = ("-printcert", "-printcertreq", "-printcrl", "-showinfo", "-version", "-identitydb")
VALUES = ("one", "CloudHSM", "two words", "-keystore", "--storetype", "-v", "a:b")
UNSEEN = ("-", "-", "\N{EN DASH}", "\N{SOFT HYPHEN}", "\N{ZERO WIDTH SPACE}", " ", "\r")
PASSWORD = "store-password"

chance = random.Random(112)


@cache
def members(class_name):
    """Return the fields and methods of one of the JDK's classes by their names, however private."""
    kind = jpype.JClass("java.lang.Class").forName(class_name)
    open_to_python(kind)
    found = [*kind.getDeclaredFields(), *kind.getDeclaredMethods(), *kind.getDeclaredConstructors()]
    for each in found:
        each.setAccessible(True)
    return {str(each.getName()): each for each in found}


def member(owner, name):
    return members(str(owner.getClass().getName()))[name]


def value_of(owner, name):
    value = member(owner, name).get(owner)
    if value is None or isinstance(value, jpype.JClass("java.lang.Boolean")):
        return "" if value else None
    return str(jpype.JString(value) if isinstance(value, jpype.JArray) else value)


def constants(name):
    return jpype.JClass("java.lang.Class").forName(f"{MAIN['keytool']}${name}").getEnumConstants()


def keytool_words():
    """Return keytool's commands, and its options with whether they have a value."""
    commands = [name for each in constants("Command") for name in (str(each), value_of(each, "altName")) if name]
    options = {str(each): value_of(each, "arg") is not None for each in constants("Option")}
    return commands, options | {"-dest": True, "-provider": True, "-nowarn": False}


def jarsigner_words():
    usage = subprocess.check_output([find_jdk() / "bin/jarsigner", "-help"], text=True)
    options = {name: bool(value) for name, value in re.findall(r"^\[(-\w+)( <)?", usage, re.MULTILINE)}
    # jarsigner ends the JVM for some of these, or beside a password.
    left_out = ("-conf", "-version", "-protected", "-verify")
    return [None, "-verify"], {name: has_value for name, has_value in options.items() if name not in left_out}


def spell(name):
    letters = [chance.choice([letter, letter, letter, letter.upper()]) for letter in name[1:]]
    if chance.random() < 0.1:
        letters = [letter.replace("e", "\N{LATIN SMALL LETTER E WITH ACUTE}") for letter in letters]
    for _ in range(chance.choice([0, 0, 1, 2])):
        letters.insert(chance.choice([0, chance.randint(0, len(letters))]), chance.choice(UNSEEN))
    return "".join(["-", *letters])


def some_options(options):
    groups = []
    for name in chance.choices(sorted(options), k=chance.randint(0, 8)):
        if not options[name]:
            groups.append([spell(name)])
        elif name in ("-keysize", "-validity"):
            groups.append([spell(name), "256"])
        elif name.endswith("pass") and chance.random() < 0.5:
            groups.append([f"{spell(name)}:{chance.choice(['env', 'ENV'])}", "HSM_USER"])
        else:
            groups.append([spell(name), chance.choice(VALUES)])
    return groups


def write_conf(tool, command, options):
    """Write a file with options for all commands, for this one, and for another."""
    lines = []
    for key in ("all", (command or "-sign")[1:], "other"):
        words = [word for group in some_options(options) for word in group]
        escaped = [word.encode("unicode_escape").decode().replace("\\x", "\\u00") for word in words]
        quoted = [f"'{word}'" for word in escaped if "\\r" not in word]
        if len(quoted) == len(words):
            lines.append(f"{tool}.{key} {chance.choice('=:')} {' '.join(quoted)}")
    Path("defaults").write_text("\n".join(lines))


def some_call(tool, commands, options):
    command = chance.choice(commands)
    groups = some_options(options)
    if command:
        groups.append([spell(command)])
    if chance.random() < 0.3:
        write_conf(tool, command, options)
        groups.append([spell("-conf"), "defaults"])
    if tool == "jarsigner":
        groups += [["app.jar"], ["signer"]]
    chance.shuffle(groups)
    # Last, because the tools end the JVM if the last word looks like an option with a value.
    return [*(word for group in groups for word in group), "-debug"]


def parsed_by_jdk(tool, arguments):
    main = members(MAIN[tool])[MAIN[tool]].newInstance()
    member(main, "parseArgs").invoke(main, jpype.JObject[:]([jpype.JString[:](arguments)]))
    return main


def compare_arguments(tool, arguments):
    main = parsed_by_jdk(tool, arguments)
    call = read_call(tool, arguments)
    theirs = {option: value_of(main, field) for field, option in FIELDS[tool].items()}
    ours = {option: call.options.get(option) for option in theirs}
    ours = {option: os.environ[value] if value == "HSM_USER" else value for option, value in ours.items()}

    if tool == "keytool":
        for option in ("-storetype", "-srcstoretype"):  # keytool keeps these in capitals
            ours[option] = ours[option] and ours[option].upper()
        command = value_of(main, "command")
        theirs["command"] = "" if command in WITHOUT_KEYSTORE else command
        ours["command"] = call.command
        moved = parsed_by_jdk(tool, call.with_value("draft", "-keystore"))
        theirs["draft"] = value_of(moved, "ksfname")
        ours["draft"] = "draft"
    else:
        theirs["command"] = "-sign" if value_of(main, "verify") is None else "-verify"
        theirs["rest"] = (value_of(main, "alias"), value_of(main, "storetype") == "CLOUDHSM")
        ours["command"] = call.command
        ours["rest"] = (call.alias, call.keystore.is_cloudhsm)

    if ours != theirs:
        print(tool, arguments, ours.items() ^ theirs.items())


def compare_types():
    """Let keytool write keystores, and compare the types that it has used."""
    count = 0
    options = ([], ["-storetype", "cloudHSM"], ["-storetype", "PKCS12"], ["-providername"])
    for default, given in itertools.product(("pkcs12", "cloudhsm"), options):
        jpype.JClass("java.security.Security").setProperty("keystore.type", default)
        provider = [{"pkcs12": "SUN", "cloudhsm": "CloudHSM"}[default]] if given == ["-providername"] else []
        Path("typed.p12").unlink(missing_ok=True)
        for alias in ("into-a-new-file", "into-the-same-file"):
            arguments = ["-importcert", "-noprompt", "-alias", alias, "-file", "ca.pem", *given, *provider]
            arguments += ["-keystore", "typed.p12", "-storepass", PASSWORD]
            is_cloudhsm = read_call("keytool", arguments).keystore.is_cloudhsm

            main = parsed_by_jdk("keytool", arguments)
            member(main, "doCommands").invoke(main, jpype.JClass("java.lang.System").out)
            if is_cloudhsm != (value_of(main, "storetype").lower() == "cloudhsm"):
                print(default, arguments)
            count += 1
    return count


def main(count):
    start(jvm_options=["-XX:TieredStopAtLevel=1"])
    silence = jpype.JClass("java.io.PrintStream")(jpype.JClass("java.io.OutputStream").nullOutputStream())
    jpype.JClass("java.lang.System").setOut(silence)

    for tool, words in {"keytool": keytool_words(), "jarsigner": jarsigner_words()}.items():
        for _ in range(count):
            compare_arguments(tool, some_call(tool, *words))
    print(f"compared {2 * count} calls and {compare_types()} types")


if __name__ == "__main__":
    main(int(sys.argv[1]))
