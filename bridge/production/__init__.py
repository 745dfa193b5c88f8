"""The report: what a run has used that production lacks, and the verdict."""
