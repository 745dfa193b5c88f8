"""Run the conformance checks, which compare AWS with hsmbridge: ``python tests/facts/run.py``.

Without options, all checks run against hsmbridge's strict mode. With --jar, --module, --cli, --profile or --endpoint,
only the matching checks run, against that target. HSM_USER and HSM_PASSWORD log in. With --jar, the report also
compares the public classes of that jar with hsmbridge's.

For a real cluster, clone hsmbridge on a machine with AWS's client, Python 3.14 or newer, a JDK and a C compiler. Run
`make` there, and start this with .venv/bin/python. --profile also needs boto3. The runner says what it will do and what
that costs, and asks. It has never been run against AWS, so try a staging cluster first.

Only the checks of --jar settle findings; the others show differences. A session key ends with its command, so most
checks of --cli need --persistent-keys. The report has the clients' messages, without the login, IP addresses and
account numbers. Read it before you attach it to an issue.

Exit codes: 0 if all is the same; 1 if something differs, is not settled, or could not be removed; 2 if nothing was run.
"""

from __future__ import annotations

import argparse
import os
import secrets
import signal
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

# Import from tests/, not from this folder, and not from the checkout with its folder java/.
sys.path[0] = str(Path(__file__).resolve().parents[1])

from bridge.twin.probe_results import CheckOutcome  # noqa: E402 - needs the path above
from facts.fact import Door, Fact, Malformed, facts_of  # noqa: E402
from facts.probe import run_probe  # noqa: E402
from facts.report import class_summary, write  # noqa: E402
from facts.results import Classes, Run, as_json, is_emulated, is_other_mode  # noqa: E402
from facts.runner import Runner  # noqa: E402
from facts.targets import AWS, Refused, Target, emulated_targets, named_targets  # noqa: E402
from facts.worker import NotStarted  # noqa: E402

SAME = 0
DIFFERENT = 1
REFUSED = 2
INTERRUPTED = 130
_HOURS_OF_A_MONTH = 730
_PAUSE_SECONDS = 0.25
_ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def parse_options() -> argparse.Namespace:
    """Read the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jar", help="AWS's provider, such as /opt/cloudhsm/java/cloudhsm-jce-5.18.1.jar")
    parser.add_argument("--module", help="a PKCS#11 module, such as /opt/cloudhsm/lib/libcloudhsm_pkcs11.so")
    parser.add_argument("--cli", help="AWS's command line, such as /opt/cloudhsm/bin/cloudhsm-cli")
    parser.add_argument("--profile", help="a profile of ~/.aws/config: checks make KMS keys in its account")
    parser.add_argument("--endpoint", help="a server of AWS's API on this machine, such as http://127.0.0.1:5000")
    parser.add_argument("--classes-only", action="store_true", help="only compare the classes of --jar; no cluster")
    parser.add_argument("--fips", action="store_true", help="the HSM is in FIPS mode")
    parser.add_argument("--only", nargs="+", default=[], metavar="NAME", help="checks, by file name without suffix")
    parser.add_argument("--persistent-keys", action="store_true", help="also create those; the user must have no keys")
    parser.add_argument("--pause", type=seconds, default=_PAUSE_SECONDS, help="seconds before each check; 0.25")
    parser.add_argument("--yes", action="store_true", help="do not ask before it begins")
    parser.add_argument("--out", type=Path, default=Path("facts.md"), help="the report; its .json is for a twin")
    return parser.parse_args()


def seconds(text: str) -> float:
    """Parse a pause, which counts towards a check's time-out."""
    if not 0 <= float(text) <= 10:
        raise argparse.ArgumentTypeError("takes 0 to 10 seconds")
    return float(text)


def interrupt(_number: int, _frame: object) -> None:
    """End the run as for Ctrl-C, but only once: a second exception would break off the removal of keys."""
    for each in _ENDINGS:
        signal.signal(each, signal.SIG_IGN)
    with suppress(OSError):  # the terminal may be gone
        os.write(sys.stderr.fileno(), b"Stopping. The current check first removes its keys, which may take a minute.\n")
    raise KeyboardInterrupt


def main() -> int:
    """Run the facts, write the report, and return the exit code."""
    options = parse_options()
    for each in _ENDINGS:
        if signal.getsignal(each) is not signal.SIG_IGN:
            signal.signal(each, interrupt)

    try:
        if options.out.suffix == ".json" or options.out.is_dir() or not os.access(options.out.parent, os.W_OK):
            raise Refused("--out names a Markdown file in a folder that you can write to; the JSON goes beside it.")
        classes = compare_classes(options.jar) if options.jar else None
        if options.classes_only:
            return report_classes(classes, options.out)
        runs, is_all_removed = run_facts(options)
    except (Refused, Malformed) as refusal:
        print(refusal, file=sys.stderr)
        return REFUSED
    except KeyboardInterrupt:
        return INTERRUPTED

    report(runs, classes, options)
    if not any(run.results for run in runs):
        return REFUSED
    is_same = not any(run.failure or needing_attention(run) for run in runs)
    return SAME if is_same and is_all_removed else DIFFERENT


def compare_classes(jar: str) -> Classes:
    """Compare a jar with hsmbridge's, without a cluster; raises Refused."""
    try:
        classes: Classes = run_probe(jar, ["--classes-only"], os.environ, [])["classes"]
    except NotStarted as failure:
        raise Refused(str(failure)) from None
    return classes


def report_classes(classes: Classes | None, out: Path) -> int:
    """Write a report about the jar's classes alone, and return the exit code."""
    if classes is None:
        raise Refused("--classes-only needs --jar.")

    out.write_text(write([], False, classes), encoding="utf-8")
    print(class_summary(classes))
    print(f"The report is in {out}.")
    return DIFFERENT if any(classes.values()) else SAME


def run_facts(options: argparse.Namespace) -> tuple[list[Run], bool]:
    """Plan, ask and run. Return the runs, and whether all their resources are removed; raises Refused."""
    named = named_targets(options)
    runner = Runner(
        prefix=f"fact-{secrets.token_hex(4)}-",
        fips=options.fips,
        persistent=options.persistent_keys or not named,
        pause=options.pause if named else 0,
    )
    facts = {door: facts_of(door, options.only) for door in Door}
    if unknown := set(options.only) - {fact.name for each in facts.values() for fact in each}:
        raise Refused(f"There is no conformance check {', '.join(sorted(unknown))}: name a file without its suffix.")

    with ExitStack() as stack:
        possible = named or list(emulated_targets(stack, with_aws=bool(facts[Door.AWS])))
        targets = [target for target in possible if any(map(runner.runs, facts[target.door]))]
        if not targets:
            raise Refused("No check can run: each needs --persistent-keys, another mode or another interface.")
        print("\n".join(plan(targets, facts, runner)), flush=True)
        if named and not options.yes and not confirm():
            raise Refused("Nothing was run. --yes runs the checks without asking.")

        try:
            runs = runner.run_all(targets, facts)
        finally:
            for line in runner.left:
                print(line, file=sys.stderr)
    return runs, not runner.left


def plan(targets: Sequence[Target], facts: Mapping[Door, list[Fact]], runner: Runner) -> Iterator[str]:
    """Describe the programs that will run, the resources that they create, and the cost."""
    for target in targets:
        yield f"Conformance checks for {target.door}: {sum(map(runner.runs, facts[target.door]))} with {target.shown}"
    yield f"They run one at a time, each after a pause of {runner.pause:g} s. A refused login stops them all."
    names = " or ".join(sorted({"probe-" if target.door is Door.JAVA else runner.prefix for target in targets}))
    yield f"Their resources have names that begin with {names}, and are removed afterwards, unless this is killed."
    yield "They change no setting, user or other key."

    if on_request := sum(fact.is_persistent for target in targets for fact in facts[target.door]):
        if runner.persistent:
            yield f"{on_request} of them create persistent keys or list keys, so the user must have no keys."
        else:
            yield f"They create only session keys. {on_request} more run with --persistent-keys."
    if any(target.what == AWS for target in targets):
        keys = sum(fact.path.read_text(encoding="utf-8").count("create_key(") for fact in facts[Door.AWS])
        yield (
            f"AWS charges 1 USD a month for a KMS key, by the hour, until its deletion is scheduled: for {keys} keys "
            f"about {keys / _HOURS_OF_A_MONTH:.2f} USD. They are gone after seven days."
        )


def confirm() -> bool:
    """Ask the user at the terminal."""
    return sys.stdin.isatty() and input("Go on? [y/N] ").strip().lower() == "y"


def needing_attention(run: Run) -> int:
    """Return how many checks differ, or are not settled."""
    return run.count(CheckOutcome.DIFFERENT) + run.count(CheckOutcome.NOT_SETTLED)


def report(runs: Sequence[Run], classes: Classes | None, options: argparse.Namespace) -> None:
    """Print what needs attention, and write both files. A run that has stopped keeps the earlier JSON."""
    if classes:
        print(class_summary(classes))
    for run in runs:
        for result in run.results:
            check = f"{run.door}/{result.fact.path.name}"
            if result.outcome is CheckOutcome.DIFFERENT:
                print(f"{check}: expected {result.fact.expected(options.fips)!r}, seen {result.seen!r}")
            elif result.outcome is CheckOutcome.NOT_SETTLED:
                print(f"{check}: not settled: {result.seen}")
        if run.failure:
            print(f"{run.door}: {run.failure}\nNo further check was run.")
    if is_other_mode(runs, options.fips):
        print(f"The cluster answers as in the other mode: run this again with{'out' if options.fips else ''} --fips.")

    options.out.write_text(write(runs, options.fips, classes), encoding="utf-8")
    print(f"The report is in {options.out}.")
    file = options.out.with_suffix(".json")
    if any(run.failure for run in runs):
        print(f"{file} is not written.")
        return

    file.write_text(as_json(runs, options.fips, classes), encoding="utf-8")
    if is_emulated(runs):
        print(f"The result in {file} was measured against hsmbridge itself, so it settles nothing in a twin.")
    else:
        print(f"The result is in {file}. Put it into the folder of your twin.")


if __name__ == "__main__":
    sys.exit(main())
