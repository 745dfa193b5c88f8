"""The name of a run of tests, which a variable gives it."""

from bridge.text import setting

RUN = "HSMBRIDGE_RUN"

RUN_VARIABLES = (
    (RUN,),
    ("GITHUB_RUN_ID", "GITHUB_RUN_ATTEMPT"),
    ("CI_PIPELINE_ID",),  # GitLab
    ("BUILD_TAG",),  # Jenkins
)
"""The first group whose first variable is set names the run. The rule ``daemon.variables`` lets them through."""

KEPT_RUNS = 16
"""A file or a home keeps the results of so many other named runs."""


def named_run() -> str:
    """Return the run that the environment names, such as ``CI_PIPELINE_ID=7``; empty if it names none."""
    for names in RUN_VARIABLES:
        if setting(names[0]).strip():
            return " ".join(f"{name}={setting(name).strip()}" for name in names)
    return ""


def is_named(run: str) -> bool:
    """Return whether a text is from :func:`named_run`."""
    return "=" in run
