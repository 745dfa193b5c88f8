"""``hsmbridge report``."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

import click

from bridge.cli.session.envelope import print_envelope, refusals_in_json
from bridge.cli.session.selection import ENDPOINT, has_home_option, hsm_home, hsm_options, named_cluster, other_endpoint
from bridge.cli.terminal.help import environment
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS, RULES_BY_INTERFACE
from bridge.engine.findings.rules.ways import Way
from bridge.locate.runs import RUN, is_named, named_run
from bridge.production.code_versions import Code
from bridge.production.collection import collect, folders_of, folders_of_cluster
from bridge.production.declarations import Declarations, parse_reasons
from bridge.production.report import Report, report_of
from bridge.production.report_file import MAX_RATE, Part, ReportFile, read_report_file, still_valid, update_report_file
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_removal import remove_report
from bridge.production.report_sarif import sarif_text
from bridge.production.report_text import VERBOSE, lines
from bridge.quoting import for_shell, printable
from bridge.store import default_home, require_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import CLUSTERS, SERVICE, clusters_in, has_hsm
from bridge.store.home.retired_uses import retired_clusters
from bridge.store.home.stored_counts import has_other_runs
from bridge.system.path_checks import is_file
from bridge.text import path_setting, setting

WOULD_FAIL = 3

_REPORT = "HSMBRIDGE_REPORT"

_PASSING = {"may-fail": ("passes",), "fails": ("passes", "may-fail"), "never": ("passes", "may-fail", "fails")}
"""The verdicts that pass, for each value of ``--fail-on``."""

_EFFECT_IN_TABLE = {
    Effect.REFUSE: "refusal",
    Effect.LIMIT: "limit",
    Effect.HABIT: "habit",
    Effect.LOSS: "loss",
    Effect.HIDE: "not recorded",
    Effect.NEED: "need",
    Effect.TELL: "note",
}


@click.command(epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_RATE", VERBOSE, RUN))
@click.argument("file", required=False, type=click.Path(path_type=Path, readable=False))
@hsm_options
@click.option(
    "--rate",
    type=click.IntRange(1, MAX_RATE),
    metavar="N",
    envvar="HSMBRIDGE_RATE",
    help="Production's requests per second, to learn how many HSMs you need.",
)
@click.option(
    "--verbose",
    is_flag=True,
    envvar=VERBOSE,
    help="Add the remedies of notes, all operations, and the findings about this machine.",
)
@click.option(
    "--format",
    "form",
    type=click.Choice(["text", "json", "markdown", "sarif"]),
    help="Form of the report; by default text.",
)
@click.option("--json", "as_json", is_flag=True, help="The same as --format json. The report is the value of `data`.")
@click.option("--check", is_flag=True, help=f"Exit with {WOULD_FAIL} unless the verdict is passes.")
@click.option("--fail-on", type=click.Choice(list(_PASSING)), help="Like --check, with the mildest verdict that fails.")
@click.option(
    "--accept",
    multiple=True,
    metavar="NAME=REASON",
    help="Leave a finding out of the verdict, or with NAME@CLASS only in that class or package; repeatable.",
)
@click.option("--expect", multiple=True, metavar="NAME=REASON", help="The same, only for calls that were refused.")
@click.option("--clear", is_flag=True, help="Delete what was recorded, or the FILE; with --check, after judging it.")
@click.option("--table", is_flag=True, help="List all possible findings in Markdown, instead of a report.")
@click.pass_context
def report(
    context: click.Context,
    *,
    file: Path | None,
    rate: int | None,
    verbose: bool,
    form: str | None,
    as_json: bool,
    check: bool,
    fail_on: str | None,
    accept: Sequence[str],
    expect: Sequence[str],
    clear: bool,
    table: bool,
) -> None:
    """Show whether your programs would work in production, and what they need there.

    The report lists findings: what a program did that AWS refuses or limits, or that harms production. It covers the
    home's HSM, its clusters and AWS's API since the last --clear. With --cluster-id, it covers that cluster alone.

    Tests with temporary HSMs write their results to the file that $HSMBRIDGE_REPORT names. Pass that FILE to see their
    report; this needs no HSM. The exit code is 1 if the file is missing or damaged, or if --check finds it outdated.
    Without FILE, --home and --cluster-id, --check judges both the home and the file of $HSMBRIDGE_REPORT.

    Example:
      hsmbridge report --clear
      hsmbridge java -cp app.jar Main
      hsmbridge report --rate 2000 --check
      hsmbridge report --check target/hsm.json --format markdown
      hsmbridge report target/hsm.json --format sarif >hsm.sarif
      hsmbridge report --check hsm.json --accept "hkdf=Only in tests"
    """
    check = check or fail_on is not None
    if table and check:
        raise click.UsageError("--table judges nothing: leave out --check and --fail-on.")
    if table:
        click.echo("\n".join(_table()))
        return

    if file is not None and named_cluster():
        raise click.UsageError("A FILE has the results of all clusters: give either the file or --cluster-id.")
    if as_json and form not in (None, "json"):
        raise click.UsageError(f"--json and --format {form} contradict each other: give one of them.")
    as_json = as_json or form == "json"
    only_clears = clear and not check
    passing = _PASSING[fail_on or "may-fail"]

    with refusals_in_json(as_json):
        declarations = Declarations(parse_reasons(accept), parse_reasons(expect))
        if file is None and check and (of_tests := _file_in_variable()):
            found = _joint_report(of_tests, rate, declarations, passing, clear=clear)
        elif file is None:
            observations = _home_observations(clear=clear, check=check)
            found = report_of({} if only_clears else declarations.applied_to(observations), rate)
        else:
            found = report_of({}, rate) if only_clears else _file_report(file, rate, declarations, check=check)
            if clear:
                _clear(file)

    if as_json:
        print_envelope(found)
    elif not only_clears:
        click.echo("\n".join(_formatted(found, form, file, verbose=verbose)))

    if check and found["verdict"] not in passing:
        context.exit(WOULD_FAIL)


def _formatted(found: Report, form: str | None, file: Path | None, *, verbose: bool) -> Iterator[str]:
    outdated = found.get("outdated", "")
    if form == "sarif":
        modules = _read(file).modules if file and is_file(file) and file.stat().st_size else {}
        yield sarif_text(found, Path.cwd(), verbose=verbose, modules=modules)
        return
    if form == "markdown":
        yield from markdown_lines(found, verbose=verbose, warning=outdated)
        return

    if outdated:
        yield printable(f"hsmbridge: This report is outdated. {outdated}")
    yield from lines(found, verbose=verbose)
    if "written" in found:
        yield printable(f"  Written at {found['written']} by {found['run']}.")
        if not is_named(found["run"]) and found["verdict"] != "passes":
            yield "  The file adds up earlier tests too. `hsmbridge report --clear FILE` starts anew."


def _file_in_variable() -> Path | None:
    """Return the file that the variable names, unless an option chooses a home."""
    if has_home_option() or named_cluster():
        return None
    return path_setting(_REPORT)


def _joint_report(
    file: Path, rate: int | None, declarations: Declarations, passing: Sequence[str], *, clear: bool
) -> Report:
    """Judge the home and a run's file together, because the user may mean either. ``clear`` clears only the home."""
    home = default_home()
    is_written = os.path.exists(file) and os.path.getsize(file) > 0
    if is_written and not _has_hsm_or_service(home) and not other_endpoint("report --check"):
        return _file_report(file, rate, declarations, check=True)

    content = _still_current(file) if is_written else ReportFile([])
    observations = _home_observations(clear=clear, check=True)
    of_home = report_of(declarations.applied_to(observations), rate)
    if not content.parts:
        _tell(
            f"This is the report of {printable(home)}, because the file of {_REPORT} has no results of this run. "
            f"To fail in that case, run `hsmbridge report --check {for_shell(file)}`."
        )
        return of_home

    of_both = content._replace(rate=rate or content.rate).report(declarations, observations)
    # The tests of the file must not hide that a program has never reached the home.
    if of_home["verdict"] == "empty" and of_both["verdict"] in passing:
        _tell(f"This is the report of {printable(home)}. To check only {printable(file)}, pass that file.")
        return of_home

    _tell(f"This is the report of {printable(home)} and of {printable(file)}. For one alone, pass --home or the file.")
    return of_both


def _still_current(file: Path) -> ReportFile:
    """Return a file without the results of other named runs, and of code that has changed."""
    content = _read(file)
    if outdated := content.why_outdated(named_run()):
        _tell(printable(f"{file} may be outdated. {outdated}"))

    # Tests in a container may not know the name of their run, so a part without a name counts.
    others = _of_other_runs(content.parts) if named_run() else []
    return content._replace(parts=still_valid([part for part in content.parts if part not in others], Code()))


def _tell(message: str) -> None:
    click.echo(f"hsmbridge: {message}", err=True)


def _read(file: Path) -> ReportFile:
    """Return the parts of a file that belong to this run, or else to its latest one."""
    try:
        return read_report_file(file).of_run(named_run())
    except (OSError, ValueError) as error:
        why = error.strerror if isinstance(error, OSError) else error
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The report {file} cannot be read: {why}. Tests that use an HSM write it if HSMBRIDGE_REPORT names it.",
        ) from None


def _file_report(file: Path, rate: int | None, declarations: Declarations, *, check: bool) -> Report:
    """Return the report of a run's file; with ``check``, refuse that of an earlier run."""
    content = _read(file)
    found = content._replace(rate=rate or content.rate).report(declarations)
    outdated = content.why_outdated(named_run())
    if outdated and check:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The report {file} of {found['written']} is outdated. {outdated}")
    return {**found, "outdated": outdated}


def _of_other_runs(parts: Sequence[Part]) -> list[Part]:
    return [part for part in parts if is_named(part.run) and part.run != named_run()]


def _clear(file: Path) -> None:
    """Delete the file of a run. A named run leaves the results of other named runs in it."""
    with suppress(OSError, ValueError):  # it is missing or damaged
        if named_run() and _of_other_runs((content := read_report_file(file)).parts):
            update_report_file(file, content.rate, _of_other_runs)
            return

    try:
        is_gone = remove_report(file)
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The report {file} cannot be deleted: {error.strerror}.") from None
    if not is_gone:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{file} is not deleted, because it is no report: check its name.")


def _home_observations(*, clear: bool, check: bool) -> Counter[Observation]:
    """Return the observations of the home; with ``check``, refuse if the variables name another endpoint."""
    home = _reported_home()
    command = "report --clear" if clear and not check else "report --check"
    if doubt := other_endpoint(command):
        if check:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{doubt} To check this home, add `--home {for_shell(home)}`.")
        _tell(doubt)

    if not check and (file := _file_in_variable()):
        _tell(
            f"This is the report of {printable(home)}. "
            f"For the tests that wrote {_REPORT}, run `hsmbridge {command} {for_shell(file)}`."
        )

    run = named_run()
    with translate_errors(home):
        folders = folders_of_cluster(home) if named_cluster() else folders_of(home)
        leaves_out_runs = any(has_other_runs(folder, run) for folder in folders)

    if leaves_out_runs and (check or not clear):
        _tell(f"This is the report of {printable(run)}. It leaves out what other named runs have done here.")
    return collect(home, run, take=clear, only=folders)


def _reported_home() -> Path:
    """Return the home that the options select; that of a cluster which has lost its HSMs no longer exists."""
    home = default_home()
    cluster = named_cluster()
    if cluster is not None:
        if cluster in retired_clusters(home):
            return home / CLUSTERS / cluster
        home = hsm_home()

    if not _has_hsm_or_service(home):
        raise _nothing_to_report(home)
    if not _has_service(home):
        require_home(home)
    return home


def _has_service(home: Path) -> bool:
    with translate_errors(home):
        # A command that has looked for a server in vain leaves the server's folder empty.
        return bool(clusters_in(home)) or any((home / SERVICE).glob("*"))


def _has_hsm_or_service(home: Path) -> bool:
    with translate_errors(home):
        return _has_service(home) or has_hsm(home)


def _nothing_to_report(home: Path) -> HsmError:
    """Return the error for a folder without an HSM: the tests have used temporary HSMs, or a container."""
    file = path_setting(_REPORT)
    if file:
        of_tests = f"For the tests that wrote {_REPORT}, run `hsmbridge report --check {for_shell(file)}`."
    else:
        of_tests = (
            f"For tests with temporary HSMs, set {_REPORT}=FILE for them, and run `hsmbridge report --check FILE`."
        )

    of_container = "For a container, run `docker exec CONTAINER hsmbridge report --check`."
    if setting(ENDPOINT):
        remedies = f"{of_container} {of_tests}"
    else:
        remedies = f"{of_tests} {of_container}"
    return HsmError(ReturnCode.TOKEN_NOT_PRESENT, f"There is no HSM in {home}, and so no report. {remedies}")


def _table() -> Iterator[str]:
    for interface, rules in RULES_BY_INTERFACE.items():
        yield f"## {interface[0].upper()}{interface[1:]}"
        yield ""
        yield "| name | the program | AWS | effect | evidence | what to do |"
        yield "| --- | --- | --- | --- | --- | --- |"

        for rule in rules:
            name = f'<a id="{rule.name}"></a>`{rule.name}`'
            known = rule.evidence.value
            if rule.source:
                known = f"[{known}]({rule.source})"
            yield f"| {name} | {rule.use} | {rule.at_aws} | {_EFFECT_IN_TABLE[rule.effect]} | {known} | {rule.remedy} |"
        yield ""

    for way in Way:
        remedies = {rule.name: rule.by_way[way] for rule in FINDINGS.values() if way in rule.by_way}
        if remedies:
            yield f"## What to do in {way}"
            yield ""
            yield "| finding | instead of the remedy above |"
            yield "| --- | --- |"
            yield from (f"| [{name}](#{name}) | {remedy} |" for name, remedy in remedies.items())
            yield ""
