name: test
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ${{ matrix.system }}
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, ubuntu-24.04-arm]
        suite: [quick, programs, builds, other-jdk]
        include:
          - {system: macos-latest, suite: quick}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: {python-version: "${{ matrix.system == 'ubuntu-24.04-arm' && '3.14' || '3.15' }}"} # the oldest, once
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          # The last is the default; the tests run on the oldest too.
          java-version: |
            17
            25
      - run: make demo
        if: matrix.suite == 'quick'
      - run: make lint
        if: matrix.suite == 'quick' && matrix.system == 'ubuntu-latest'
      - run: make test
        if: matrix.suite == 'quick' && runner.os == 'Linux'
      - run: make test-${{ matrix.suite }}
        if: matrix.suite != 'quick'
      # The other folders have tests that read /proc.
      - run: make test PYTEST_ARGS="tests/engine tests/provider"
        if: runner.os == 'macOS'
