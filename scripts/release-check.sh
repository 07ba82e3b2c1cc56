#!/usr/bin/env bash
# Runs all checks of a release on a clone of the last commit, and writes a table of their results below
# bin/release. A later run on the same commit continues with the checks that have no result, and tries
# the skipped ones again. A failed check stays failed.
#
# Usage: release-check.sh [REGEXP]; it selects the checks to run now.
# The exit code is 1 if a check has failed or has not run, and otherwise 2 if one was skipped in whole or in part.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec </dev/null

selected=${1:-.}
commit=$(git rev-parse HEAD)
results=$PWD/bin/release/${commit:0:8}
checkout=$results/checkout

# The variables of the caller must not shorten a check. Only the tests against Nacos get its address.
nacos=${ROLLCALL_TEST_NACOS:-}
unset MAKEFLAGS MFLAGS MAKELEVEL GOFLAGS GOTESTFLAGS RUN SDKS SEED SEEDS FIRST WEEKS CHAOS VERSION PLATFORMS
for name in "${!ROLLCALL_@}"; do
  [[ $name =~ ^ROLLCALL_TEST_(NACOS_.*|SLAPD|KEYCLOAK)$ ]] || unset "$name"
done

# Calls a function with the name and the command of each check.
each_check() {
  "$1" ci .ci/run
  for target in test-{dist,deploy,fleet,clients,chaos} test-long-{unit,cluster,checks,console,manual,race,alarms} simulate; do
    "$1" "$target" make "$target" GOTESTFLAGS=-v
  done
  "$1" fuzz make fuzz FUZZTIME=30s
  "$1" soak make soak SOAK=80m
  for test in Zip Link Move Drift; do
    "$1" "nacos-${test,,}" make test-nacos "ROLLCALL_TEST_NACOS=$nacos" "RUN=Test${test}_RealNacos"
  done
  "$1" nacos-client make test-nacos-client "ROLLCALL_TEST_NACOS=$nacos"
  "$1" nacos-differential make test-differential "ROLLCALL_TEST_NACOS=$nacos" # last, because it changes the settings of Nacos
}

# Prints why a check has skipped tests, except those that another check runs.
skips() { # NAME
  grep -sv -e '--- SKIP' -e '=== SKIP' "$results/$1.log" | grep -o 'SKIP: .*' | grep -vE 'make [a-z-]+ (runs|starts|plays)|ROLLCALL_(TEST_NACOS|LONG)' |
    sort -u || true
}

run() { # NAME COMMAND...
  local record=$results/$1.result log=$results/$1.log began=$SECONDS result=passed
  if [[ ! $1 =~ $selected ]] || grep -qsE '^(passed|partly|failed)' "$record"; then
    return
  fi
  echo "== $1, with its output in $log"
  git -C "$checkout" reset -q --hard "$commit"
  git -C "$checkout" clean -qfd
  if ! (cd "$checkout" && "${@:2}") >"$log" 2>&1; then
    result=failed
  elif [[ $1 == nacos-* ]] && grep -qE '^--- SKIP|no tests to run' "$log"; then
    result=skipped
  elif [[ -n $(skips "$1") ]]; then
    result='partly skipped'
  fi
  printf '%s | %d:%02d\n' "$result" $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60)) >"$record"
}

row() { # NAME
  echo "| $1 | $(cat "$results/$1.result" 2>/dev/null || echo 'not run |') |"
}

remarks() { # NAME
  { skips "$1" && grep -s '^FLAKY' "$results/$1.log" || true; } | sed "s/^/- $1: /"
}

write_table() {
  {
    printf 'Commit %s\n\n| check | result | minutes |\n|---|---|--:|\n' "$commit"
    each_check row
    echo
    each_check remarks
  } | tee "$results/results.md"
}

git diff --quiet HEAD || echo "WARNING: uncommitted changes are not checked" >&2
mkdir -p "$results"
[[ -d $checkout ]] || git clone -q --no-checkout . "$checkout"

# The shell handles a signal when the check has ended, and before its result is recorded.
trap 'write_table; exit 130' INT TERM HUP
each_check run
write_table
! grep -qE '\| (failed|not run)' "$results/results.md" || exit 1
! grep -qF 'skipped |' "$results/results.md" || exit 2
