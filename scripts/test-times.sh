#!/usr/bin/env bash
# Stores the seconds of each package and test in $TEST_TIMES/NAME.tsv, slowest first.
#
# Usage: test-times.sh NAME FILE...; the files have the output of `go test -json`.
set -euo pipefail
mkdir -p "$TEST_TIMES"
jq -r 'select(.Action == "pass" or .Action == "fail") | [.Elapsed, .Package, .Test] | @tsv' "${@:2}" |
  LC_ALL=C sort -rn >"$TEST_TIMES/$1.tsv"
