"""Write the file of a run as pytest does."""

from bridge.production.report_file import observations_from_json as counted
from bridge.testing.run_report import RunReport


def publish(rows, file="", rate=""):
    """Add a finished part, and return the text of its report."""
    return RunReport(file, rate, "pytest").publish(counted(rows))
