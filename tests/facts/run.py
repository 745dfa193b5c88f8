"""Run the conformance checks, which compare AWS with hsmbridge: ``python tests/facts/run.py``.

Without options, all checks run against hsmbridge, the Java ones in its strict mode. With --jar, --module, --cli,
--profile or --endpoint, only the matching checks run, against that target. HSM_USER and HSM_PASSWORD log in.
With --jar, the report also compares the public classes of that jar with hsmbridge's.
"""

from __future__ import annotations

import argparse
import os
import secrets
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

# Import from tests/, not from this folder, and not from the checkout with its folder java/.
sys.path[0] = str(Path(__file__).resolve().parents[1])

from bridge.jvm import jar_path  # noqa: E402 - needs the path above
from bridge.pkcs11 import build  # noqa: E402
from facts import doors, emulated  # noqa: E402
from facts.fact import Door, Fact, Malformed, facts_of  # noqa: E402
from facts.public_classes import compare_with_ours  # noqa: E402
from facts.report import Result, Run, without_secrets, write  # noqa: E402
from facts.worker import NotStarted, Worker  # noqa: E402

SAME = 0
DIFFERENT = 1
REFUSED = 2
INTERRUPTED = 130
_TIMEOUT = 60.0
_HOURS_OF_A_MONTH = 730
_NEUTRAL = ("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_CA_BUNDLE", "AWS_REGION", "AWS_DEFAULT_REGION")
_LOGIN = ("HSM_USER", "HSM_PASSWORD", "CLOUDHSM_PIN")
_AWS = "AWS"


class Refused(Exception):
    """The run is refused; the message has the reason."""


@dataclass(frozen=True)
class Target:
    """The jar, module, command or profile that a door's programs run against, and their environment."""

    door: Door
    what: str
    environment: Mapping[str, str]

    @property
    def shown(self) -> str:
        """A name that reveals nothing about the machine."""
        return Path(self.what).name if self.door is not Door.AWS else self.what

    def printable(self, text: str) -> str:
        """Return a text without the login, addresses and account numbers."""
        return without_secrets(text, [self.environment.get(name, "") for name in _LOGIN])


def main() -> int:
    """Run the facts, write the report, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jar", help="AWS's provider, such as /opt/cloudhsm/java/cloudhsm-jce-5.18.1.jar")
    parser.add_argument("--module", help="a PKCS#11 module, such as /opt/cloudhsm/lib/libcloudhsm_pkcs11.so")
    parser.add_argument("--cli", help="AWS's command line, such as /opt/cloudhsm/bin/cloudhsm-cli")
    parser.add_argument("--profile", help="a profile of ~/.aws/config: checks make KMS keys in its account")
    parser.add_argument("--endpoint", help="a server of AWS's API on this machine, such as http://127.0.0.1:5000")
    parser.add_argument("--classes-only", action="store_true", help="only compare the classes of --jar; no cluster")
    parser.add_argument("--fips", action="store_true", help="the HSM is in FIPS mode")
    parser.add_argument("--only", nargs="+", default=[], metavar="NAME", help="checks, by file name without suffix")
    parser.add_argument("--yes", action="store_true", help="do not ask before it begins")
    parser.add_argument("--out", type=Path, default=Path("facts.md"), help="the report; by default facts.md")
    options = parser.parse_args()
    if options.classes_only:
        return compare_classes_only(options)

    try:
        with ExitStack() as stack:
            facts = {door: facts_of(door, options.only) for door in Door}
            possible = named_targets(options) or emulated_targets(stack, with_aws=bool(facts[Door.AWS]))
            targets = [target for target in possible if facts[target.door]]
            if not targets:
                raise Refused("There is no such conformance check.")
            prefix = f"fact-{secrets.token_hex(4)}-"
            print("\n".join(plan(targets, facts, prefix)))
            if named_targets(options) and not options.yes and not confirm():
                raise Refused("Nothing was run. --yes runs the checks without asking.")
            runs = [run(target, facts[target.door], prefix, options.fips) for target in targets]
            for use in [] if named_targets(options) else emulated.refused_findings(targets[0].environment):
                print(f"A Java check caused the finding {use}.")
    except (Refused, Malformed) as refusal:
        print(refusal, file=sys.stderr)
        return REFUSED
    except KeyboardInterrupt:
        return INTERRUPTED

    classes = compare_with_ours(options.jar) if options.jar else None
    options.out.write_text(write(runs, options.fips, classes), encoding="utf-8")
    if classes:
        print(classes.summary)
    for result in (result for run in runs for result in run.results if not result.holds):
        print(f"{result.door}/{result.fact.path.name}: expected {result.expected!r}, seen {result.seen!r}")
    for failed in (run for run in runs if run.failure):
        print(f"{failed.door}: {failed.failure}")
    print(f"The report is in {options.out}.")
    return SAME if all(run.results and all(result.holds for result in run.results) for run in runs) else DIFFERENT


def compare_classes_only(options: argparse.Namespace) -> int:
    """Write a report about the jar's classes alone, and return the exit code."""
    if not options.jar:
        print("--classes-only needs --jar.", file=sys.stderr)
        return REFUSED

    classes = compare_with_ours(options.jar)
    options.out.write_text(write([], options.fips, classes), encoding="utf-8")
    print(classes.summary)
    print(f"The report is in {options.out}.")
    return DIFFERENT if classes.failure or classes.only_aws or classes.only_ours else SAME


def confirm() -> bool:
    """Ask the user at the terminal."""
    return sys.stdin.isatty() and input("Go on? [y/N] ").strip().lower() == "y"


def named_targets(options: argparse.Namespace) -> list[Target]:
    """Return the targets on the command line."""
    targets = []
    if options.jar or options.module or options.cli:
        if not {"HSM_USER", "HSM_PASSWORD"} <= os.environ.keys():
            raise Refused("Set HSM_USER and HSM_PASSWORD to the login of a crypto user.")
        pin = os.environ.get("CLOUDHSM_PIN", f"{os.environ['HSM_USER']}:{os.environ['HSM_PASSWORD']}")
        environment = {**os.environ, "CLOUDHSM_PIN": pin, "CLOUDHSM_ROLE": "crypto-user"}
        paths = {Door.JAVA: options.jar, Door.PKCS11: options.module, Door.CLI: options.cli}
        targets += [Target(door, absolute_path(what), environment) for door, what in paths.items() if what]
    if options.profile and options.endpoint:
        raise Refused("Name a profile or an endpoint, not both.")
    neutral = {name: os.environ[name] for name in _NEUTRAL if name in os.environ}
    if options.profile:
        environment = {**emulated.without_logins(os.environ), **neutral, "AWS_PROFILE": options.profile}
        targets.append(Target(Door.AWS, _AWS, environment))
    if options.endpoint:
        targets.append(Target(Door.AWS, "a server on this machine", local_environment(options.endpoint)))
    return targets


def absolute_path(what: str) -> str:
    """Make the path of an existing file absolute. Anything else may be a command on the PATH."""
    return str(Path(what).absolute()) if Path(what).exists() else what


def local_environment(endpoint: str) -> dict[str, str]:
    """Return an environment in which AWS's clients reach a server on this machine, and nothing else."""
    if urlsplit(endpoint).hostname not in {"localhost", "127.0.0.1", "::1"}:
        raise Refused(f"{endpoint} is not on this machine. --profile runs the checks against AWS.")
    return {
        **emulated.without_logins(os.environ),
        "AWS_ENDPOINT_URL": endpoint,
        "AWS_ACCESS_KEY_ID": "facts",
        "AWS_SECRET_ACCESS_KEY": "facts",
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true",
    }


def emulated_targets(stack: ExitStack, with_aws: bool) -> Iterator[Target]:
    """Create the emulated targets. The AWS server starts slowest, so it is optional."""
    environment = stack.enter_context(emulated.emulated_hsm())
    pin = f"{environment['HSM_USER']}:{environment['HSM_PASSWORD']}"
    environment |= {"CLOUDHSM_PIN": pin, "CLOUDHSM_ROLE": "crypto-user"}
    yield Target(Door.JAVA, str(jar_path()), emulated.strict_environment(environment))
    yield Target(Door.PKCS11, str(build.build()), {**environment, "HSMBRIDGE_AS_AWS": "true"})
    command = stack.enter_context(emulated.emulated_cli(emulated.strict_environment(environment)))
    yield Target(Door.CLI, str(command), environment)
    if with_aws:
        yield Target(Door.AWS, "hsmbridge", stack.enter_context(emulated.emulated_aws(environment)))


def plan(targets: list[Target], facts: Mapping[Door, list[Fact]], prefix: str) -> Iterator[str]:
    """Describe the programs that will run, the resources that they create, and the cost."""
    for target in targets:
        yield f"Conformance checks for {target.door}: {len(facts[target.door])} with {target.shown}"
    yield f"Their resources have names that begin with {prefix}, and are removed afterwards."
    if any(target.what == _AWS for target in targets):
        keys = sum(fact.path.read_text(encoding="utf-8").count("create_key(") for fact in facts[Door.AWS])
        yield (
            f"AWS charges 1 USD a month for a KMS key, by the hour, until its deletion is scheduled: for {keys} keys "
            f"about {keys / _HOURS_OF_A_MONTH:.2f} USD. They are gone after seven days."
        )


def run(target: Target, facts: list[Fact], prefix: str, fips: bool) -> Run:
    """Run the facts of a door."""
    with tempfile.TemporaryDirectory(prefix="facts-") as name:
        try:
            worker, outputs = prepare_worker(target, facts, prefix, Path(name))
            outputs |= worker.run([fact.name for fact in facts if fact.name not in outputs], _TIMEOUT)
        except NotStarted as failure:
            return Run(target.door, target.shown, failure=target.printable(str(failure)))
    results = []
    for fact in facts:
        seen = outputs[fact.name]
        results.append(Result(target.door, fact, fact.expected(fips), target.printable(seen), fact.holds(seen, fips)))
    return Run(target.door, target.shown, results)


def prepare_worker(target: Target, facts: list[Fact], prefix: str, folder: Path) -> tuple[Worker, dict[str, str]]:
    """Return the worker of a door, and the compiler errors by fact name."""
    if target.door is Door.JAVA:
        return doors.java(facts, target.what, target.environment, prefix, folder)
    if target.door is Door.PKCS11:
        return doors.pkcs11(facts, target.what, target.environment, prefix, folder), {}
    if target.door is Door.CLI:
        return doors.cli(target.what, target.environment, prefix, folder), {}
    return doors.aws(sys.executable, target.environment, prefix), {}


if __name__ == "__main__":
    sys.exit(main())
