# Linux builds the packages and some homes. Windows and macOS run tests/platforms with them, and send their homes back.
# tests/soak/test_wine.py does the same under Wine.
name: platforms
on: [push, pull_request]
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  PYTEST_ADDOPTS: -c tests/platforms/alone.ini
jobs:
  deliver:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - run: make packages
      - uses: ./.github/actions/install-delivery
      - run: pytest tests/platforms/test_travelling_homes.py -k made_and_sent
      - uses: actions/upload-artifact@v7
        with: {name: delivery, path: dist, retention-days: 1}

  laptop:
    needs: deliver
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: {name: delivery, path: dist}
      - uses: ./.github/actions/install-delivery
      # The runners have Maven and Gradle.
      - run: pytest tests/platforms -m "not second_user"
      - uses: actions/upload-artifact@v7
        with:
          name: homes-${{ matrix.system }}
          path: |
            dist/homes
            !dist/homes/*-linux.zip
          retention-days: 1

      # These two fail if no test can act as the second user, because pytest then has none to run.
      - name: Keep a second user out, on Windows
        if: ${{ !cancelled() && runner.os == 'Windows' }}
        shell: pwsh
        run: |
          $env:SECOND_USER = 'second'
          $env:SECOND_USER_PASSWORD = "Aa1-$(New-Guid)"
          "::add-mask::$env:SECOND_USER_PASSWORD"
          New-LocalUser $env:SECOND_USER -Password (ConvertTo-SecureString $env:SECOND_USER_PASSWORD -AsPlainText -Force)
          Add-LocalGroupMember -Group Users -Member $env:SECOND_USER
          pytest tests/platforms -m second_user
      - name: Keep a second user out, on macOS
        if: ${{ !cancelled() && runner.os == 'macOS' }}
        run: sudo --preserve-env=JAVA_HOME,PYTEST_ADDOPTS TMPDIR=/tmp "$(command -v pytest)" tests/platforms -m second_user

  return:
    needs: laptop
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: {name: delivery, path: dist}
      - uses: actions/download-artifact@v8
        with: {pattern: homes-*, merge-multiple: true, path: dist/homes}
      - uses: ./.github/actions/install-delivery
      - run: pytest tests/platforms/test_travelling_homes.py -k other_systems
