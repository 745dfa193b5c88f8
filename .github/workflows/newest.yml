# Users get the newest releases that pyproject.toml allows, and not those of constraints.txt. This tries them.
name: newest
on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - run: make --keep-going demo lint test-all CONSTRAINTS=
