"""``hsmbridge temporary``: fresh HSMs for test frameworks."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from functools import partial
from typing import Any

import click

from bridge.cli.terminal.help import environment
from bridge.cli.terminal.loading import loading_modules
from bridge.cli.terminal.options import Decorator, file_option, options
from bridge.cli.terminal.progress import exit_on_signals
from bridge.text import lines

_shape_options = options(
    file_option("--properties", text="A file hsmbridge.properties, which the other options override."),
    click.option("--hsm-type", metavar="TYPE", help="hsm2m.medium, the default, or hsm1.medium."),
    click.option("--mode", metavar="MODE", help="fips or non-fips."),
    click.option("--hsms", type=int, metavar="N", help="How many HSMs; by default 2, or 1 with --as-aws=false."),
    file_option("--twin", multiple=True, text="File or folder that describes a real cluster; may be repeated."),
    # Not `strict_options`, which set a variable for the whole process: these apply to one HSM.
    click.option(
        "--as-aws", is_flag=False, flag_value="true", metavar="[false|limits]", help="false leaves the strict mode."
    ),
    click.option("--aws-limits", is_flag=True, default=None, help="The same as --as-aws limits."),
    click.option("--fail-on", metavar="LEVEL", help="Which findings fail a test: may-fail (default), fails or never."),
    click.option("--accept", multiple=True, metavar="NAME=REASON", help="A finding that fails no test; repeatable."),
    click.option("--expect", multiple=True, metavar="NAME=REASON", help="The same, only for calls that were refused."),
)


@click.command(
    epilog=environment(
        "HSMBRIDGE_AS_AWS",
        "HSMBRIDGE_ANY_PRINCIPAL",
        "HSMBRIDGE_RATE",
        "HSMBRIDGE_REPORT",
        "HSMBRIDGE_REPORT_FOLDER",
        "HSMBRIDGE_REPORT_VERBOSE",
        "HSMBRIDGE_RUN",
        "TMPDIR",
    )
)
@click.option("--aws", is_flag=True, help="Serve AWS's API instead.")
@_shape_options
def temporary(aws: bool, **values: Any) -> None:
    """Make HSMs for tests, and remove them when the tests end.

    This is for test frameworks; `io.hsmbridge.testing.TemporaryHsm` in the provider's jar uses it. Each line on
    standard input, in UTF-8 and quoted as for a POSIX shell, also on Windows, is answered with a line of JSON. An empty
    line, or one with the options below, makes an HSM with a crypto user, which this process serves; the answer has its
    "home", "user", "password" and "admin_password", and the level "fail_on". NAME is the last part of its home. Such a
    line can also give crypto users their passwords, with --user USER=PASSWORD for each. The end of the input acts as
    `report`, and removes all.

    Requests:
      hello           the number of its "protocol", and its "release"
      NAME close      remove the HSM, and answer as a last `check` of it
                      and of the USES, at the level of --fail-on
      NAME            only remove it, after your own checks
      NAME OPTIONS    inject faults, with the options of `hsmbridge fault`
      NAME drill KIND [SECONDS]
                      while the answer is {"call": true}, call the program,
                      and send "returned", "threw MESSAGE" or "stop"
      NAME reset      make it as it was when it was new
      NAME save       add a checkpoint; `NAME restore` returns to the last,
                      and gives the handles of the keys that it has "removed"
      NAME accept FINDING=REASON...
                      replace the accepted findings
      NAME expect FINDING=REASON...
                      replace the expected refusals
      NAME operations LABEL
                      count each operation since the last check or reset
      NAME check may-fail|fails|never TEST
                      judge the uses since the last check; if they fail,
                      the answer has "text", lines of "names", "subjects" and
                      "frames", and any "configure-jce" or "configure-pkcs11";
                      "notes" has a line for each finding, also if none fails
      NAME test TEST  the place for findings that no check takes
      NAME report     the "text" of its report
      NAME endpoint   its "host", its "port", and the file of its "ca"
      NAME pkcs11     the path of a PKCS#11 "library" that reaches it
      NAME files own|chosen
                      the machine's files, by their system properties;
                      "chosen" puts them at the paths of --properties;
                      without a library, a "library_note" for failed tests,
                      and whether a line "names_pkcs11"
      NAME watch      include it in each `check` below
      check may-fail|fails|never TEST NAME [NAME...]
                      check the first HSM, the watched ones and the USES;
                      work on an HSM that is not named gives "strayed"
      check may-fail|fails|never TEST
                      check only the USES
      clues TEST [MESSAGE]
                      the "text" of what may explain a test's failure;
                      for a failed assertion, write clues-of-assertion
      properties FILE check a file, and tell what a test can override
      used USES       add the "uses" from an answer of --aws
      report          the report of all HSMs so far; writes $HSMBRIDGE_REPORT

    With --aws there is an empty AWS. The line "url" asks for its address and the variables for its clients, and
    "home" for its folder. "addresses" lists those of its HSMs, and "uses" takes what has happened since the last time.
    "reset" empties it again, and "cluster" makes an active cluster with a crypto user; these two take the options
    below. "pass FINDING..." replaces the findings that the running test lets pass in the strict mode.

    Example:
      echo --mode fips | hsmbridge temporary
    """
    with loading_modules():
        from bridge.testing.policy import split_options
        from bridge.testing.templates import parse_shape

    # Refuse wrong options before the first request.
    defaults = _shape(**values)
    shape, _ = split_options(defaults)
    parse_shape(shape)

    with exit_on_signals():
        if aws:
            from bridge.cli.commands.aws.command import require_extra

            require_extra()
            from bridge.testing.servers.temporary_aws_server import serve

            serve(lines(sys.stdin.buffer), sys.stdout, partial(_parse_shape, _REQUEST, defaults))
        else:
            with loading_modules():
                from bridge.testing.servers.temporary_hsm_server import serve_hsms

            parse_hsm = partial(_parse_shape, _HSM_REQUEST, defaults)
            serve_hsms(lines(sys.stdin.buffer), sys.stdout, _parse_faults, parse_hsm)


def _parse_faults(words: Sequence[str]) -> dict[str, Any]:
    from bridge.cli.commands.fault import parse_fault_options  # it loads all that a command needs to log in

    return parse_fault_options(words)


def _shape(aws_limits: bool | None, **values: Any) -> dict[str, Any]:
    from bridge.production.declarations import parse_reasons

    shape = {name: value for name, value in values.items() if value not in (None, ())}
    for verb in shape.keys() & {"accept", "expect"}:
        shape[verb] = parse_reasons(shape[verb])

    if aws_limits:
        return shape | {"as_aws": "limits"}
    return shape


def _request(*more: Decorator) -> click.Command:
    """Return the parser of a request that has the options of a shape."""
    command = click.Command("request", add_help_option=False)
    options(_shape_options, *more)(command)
    return command


_REQUEST = _request()
# Only in requests, because a password does not belong in a command line.
_HSM_REQUEST = _request(click.option("--user", multiple=True))


def _parse_shape(command: click.Command, defaults: dict[str, Any], words: Sequence[str]) -> Any:
    """Parse the options of a request.

    Raises:
        ValueError: for wrong usage.
        HsmError: as :func:`parse_reasons`.
    """
    try:
        request = command.make_context("request", list(words))
        return defaults | _shape(**request.params)
    except click.UsageError as error:
        raise ValueError(error.format_message()) from None
