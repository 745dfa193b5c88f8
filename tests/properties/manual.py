"""The manual's table of settings. ``python -m properties.manual`` prints it, with ``PYTHONPATH=tests``."""

from bridge.properties.settings import SETTINGS


def table() -> str:
    rows = [f"| `{each.example}` | {each.meaning} |{' yes' * each.is_early} |" for each in SETTINGS.values()]
    return "\n".join(["| line | what it gives | early |", "| --- | --- | --- |", *rows])


if __name__ == "__main__":
    print(table())
