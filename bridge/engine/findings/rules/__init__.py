"""The table of findings: what works with hsmbridge and may fail with AWS (client SDK 5.18, hsm2m.medium).

Doors report their use and decide nothing. The report and docs/reference/findings.md are generated from the table.
"""
