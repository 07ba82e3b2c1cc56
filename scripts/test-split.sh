#!/usr/bin/env bash
# Runs each test of `make test` once: with the race detector if `make race` has it, and otherwise
# without. Fails if a test of the root module has run in neither part.
#
# Usage: test-split.sh [FLAG of go test]...; make sets GOTESTSUM, TEST_TIMES, RACE_FLAGS, RACE_PACKAGES and RACE_SKIP.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

events=$(mktemp -d)
trap 'rm -r "$events"' EXIT

part() { # NAME ARGUMENT...
  "$GOTESTSUM" --format standard-quiet --jsonfile "$events/$1.json" -- "${@:2}"
}

# Prints "package test" for each test in the sources.
declared() {
  local file='package={{$.ImportPath}}{{"\n"}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}' operands
  mapfile -t operands < <(go list -f "{{range .TestGoFiles}}$file{{range .XTestGoFiles}}$file" ./...)
  awk -F '[ (]' '/^func (Test|Fuzz)[A-Za-z0-9_]*\(.* \*testing\.[TF]\)/ {print package, $2}' "${operands[@]}" | sort -u
}

tests=$(declared)
raced=$(go list $RACE_PACKAGES)
whole=$(go list ./... | grep -vxF "$raced")
partly=$(awk -v skip="$RACE_SKIP" '$2 ~ skip {print $1}' <<<"$tests" | sort -u | grep -vxF "$whole")

rc=0
part whole "$@" $whole || rc=1
part partly -run "$RACE_SKIP" "$@" $partly || rc=1
CGO_ENABLED=1 part race $RACE_FLAGS -skip "$RACE_SKIP" "$@" $raced || rc=1
scripts/test-times.sh test-split "$events"/*.json

ran=$(jq -r 'select(.Action == "run") | "\(.Package) \(.Test)"' "$events"/*.json | sort -u)
missing=$(comm -23 <(echo "$tests") <(echo "$ran"))
if [ -n "$missing" ]; then
  printf 'FAIL: these tests have not run:\n%s\n' "$missing"
  exit 1
fi
echo "all $(wc -l <<<"$tests") tests have run"
exit "$rc"
