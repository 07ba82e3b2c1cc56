#!/usr/bin/env bash
# Usage: scripts/release-check.sh SUITE...
#
# Runs targets of the Makefile one after the other, also after a failure, and ends with the result and the time of each.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

# run SUITE [COMMAND...] runs make through an optional command, and records the result.
run() {
  local began=$SECONDS result=passed
  "${@:2}" "${MAKE:-make}" "$1" || result=FAILED
  echo "$1 $result in $((SECONDS - began)) s" >>"$work/results"
}

for suite in "$@"; do
  if [[ $suite == test-simulations ]]; then
    # Simulations have no deadlines, so they can use the CPU time that the other suites leave.
    run "$suite" nice -n 19 > >(sed -u "s/^/$suite: /") 2>&1 &
  else
    run "$suite"
  fi
done
wait

cat "$work/results"
echo "$(git describe --always --dirty) in $SECONDS s"
! grep -q FAILED "$work/results"
