#!/usr/bin/env bash
# Stores the seconds of each package and test in $TEST_TIMES/NAME.tsv, slowest first, and the CPU seconds of its
# nodes in NAME-cpu.tsv.
#
# Usage: test-times.sh NAME FILE...; the files have the output of `go test -json`.
set -euo pipefail
mkdir -p "$TEST_TIMES"
jq -r 'select(.Action == "pass" or .Action == "fail") | [.Elapsed, .Package, .Test] | @tsv' "${@:2}" |
  LC_ALL=C sort -rn >"$TEST_TIMES/$1.tsv"
jq -r 'select(.Output // "" | contains("CPU seconds")) | (.Output | capture("CPU seconds: (?<s>[0-9.]+)").s) + " " + .Test' "${@:2}" |
  LC_ALL=C awk '{sum[$2] += $1} END {for (test in sum) print sum[test] "\t" test}' |
  LC_ALL=C sort -rn >"$TEST_TIMES/$1-cpu.tsv"
