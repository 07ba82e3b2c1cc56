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
  # Even at the lowest priority, simulations make other suites miss their bounds: two CPUs may be one core.
  [[ $suite == test-chaos ]] || wait
  if [[ $suite == test-simulations ]]; then
    run "$suite" nice -n 19 2>&1 | sed -u "s/^/$suite: /" &
  else
    run "$suite"
  fi
done
wait

cat "$work/results"
echo "$(git describe --always --dirty) in $SECONDS s"
! grep -q FAILED "$work/results"
