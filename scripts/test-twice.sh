#!/usr/bin/env bash
# Runs tests of the module integration. A test whose setup or deadline has failed gets a second run, and is listed as
# FLAKY if it passes that. Any other failure is final; see integration/internal/rerun.
#
# Usage: test-twice.sh NAME REGEXP PACKAGES [FLAG of go test]...; make sets GOTESTSUM and TEST_TIMES.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../integration"
name=$1 selected=$2 packages=$3 flags=("${@:4}")
mark='SETUP OR DEADLINE FAILED'

events=$(mktemp)
trap 'rm "$events"' EXIT

run() { # REGEXP PACKAGE...
  "$GOTESTSUM" --format standard-quiet --jsonfile "$events" -- \
    -count=1 -vet=off -p 3 -timeout 20m "${flags[@]}" -run "$1" "${@:2}"
}

# Prints the expression for -run that matches this test and no other.
exactly() { sed 's/[][\.*+?(){}|^$]/\\&/g; s|/|$/^|g; s/.*/^&$/' <<<"$1"; }

rc=0
ROLLCALL_TEST_RERUN_MARK=$mark run "$selected" $packages || rc=$?
../scripts/test-times.sh "$name" "$events"
((rc == 0)) || exit "$rc"

late=$(jq -r --arg mark "$mark" 'select(.Output // "" | contains($mark)) | "\(.Package) \(.Test)"' "$events" | sort -u)
[ -n "$late" ] || exit 0
if (($(wc -l <<<"$late") > 3)); then
  printf 'FAIL: the setup or a deadline of more than three tests has failed:\n%s\n' "$late"
  exit 1
fi
while read -r package test; do
  if ! run "$(exactly "$test")" "$package" </dev/null ||
    ! jq -se --arg test "$test" 'any(.Action == "pass" and .Test == $test)' "$events" >/dev/null; then
    echo "FAIL: $test has not passed its second run"
    exit 1
  fi
done <<<"$late"
sed 's/^[^ ]*/FLAKY/' <<<"$late"
