#!/bin/sh
# Installs the build's prerequisites if you are root on Debian or Ubuntu; otherwise lists the missing ones.
# Usage: sh java/prerequisites.sh PYTHON [tests]
set -eu
python=$1
tests=${2:-}
finder=$(dirname "$0")/build_jar.py
name=$("$python" -c 'import sys; print("python%d.%d" % sys.version_info[:2])')
headers=$("$python" -c 'import sysconfig; print(sysconfig.get_path("include"))')

look() {
  missing=
  packages=
  "$python" "$finder" --find-javac >/dev/null 2>&1 || need "a JDK 17 or newer" default-jdk-headless
  "$python" -c 'import ensurepip' 2>/dev/null || need "Python's venv" "$name-venv"
  [ -n "$tests" ] || return 0
  printf '#include <stdio.h>\nthread_local bool b;\n' | ${CC:-cc} -std=c2x -fsyntax-only -x c - >/dev/null 2>&1 ||
    need "a compiler for C23" "gcc libc6-dev"
  [ -e "$headers/Python.h" ] || need "Python's headers" "$name-dev"
  command -v openssl >/dev/null || need "the command openssl" openssl
}

need() {
  missing="$missing${missing:+, }$1"
  packages="$packages $2"
}

look
if [ -n "$missing" ] && [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
  echo "Installing$packages"
  log=$(mktemp)
  trap 'rm -f "$log"' EXIT
  export DEBIAN_FRONTEND=noninteractive
  apt-get update --quiet >"$log" 2>&1 || true # the lists there may do; if not, the installation says so
  # shellcheck disable=SC2086 # several packages
  apt-get install --quiet --yes --no-install-recommends $packages >>"$log" 2>&1 || tail -n 20 "$log" >&2
  look
fi
if [ -n "$missing" ]; then
  echo "hsmbridge needs $missing. Debian, Ubuntu: apt-get install$packages" >&2
  exit 1
fi
