#!/usr/bin/env bash
# Usage: scripts/lint.sh GOLANGCI-LINT MODULE [PACKAGE...]
#
# Runs the linters of .golangci.yml over one module. The same run has lll and the rules of lint-rules.go, which apply
# only to new lines. A line is old if any Go file of release 0.7.0 has it, apart from spacing, so code can move freely.
set -euo pipefail
base=ac904b98
linter=$1
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root/$2"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

git -C "$root" grep -h --no-line-number --no-column --no-color '' "$base" -- '*.go' >"$work/old" ||
  { echo "the linter needs the commit $base: use a git clone, and run 'git fetch --unshallow' if it is shallow" >&2; exit 1; }

# ruleguard looks for its package dsl among the module's dependencies. A temporary workspace keeps it out of go.mod.
go -C "$work" mod init rules 2>/dev/null
go -C "$work" mod edit -require github.com/quasilyte/go-ruleguard/dsl@v0.3.23
go -C "$work" mod download github.com/quasilyte/go-ruleguard/dsl
export GOWORK=$work/go.work
go work init "$PWD" "$work"
# A workspace loads all indirect requirements. An old genproto among them would make the imports of gRPC ambiguous.
mkdir "$work/genproto"
echo 'module google.golang.org/genproto' >"$work/genproto/go.mod"
go work edit -replace "google.golang.org/genproto=$work/genproto"

"$linter" run --config "$root/.golangci.yml" --enable lll,gocritic --allow-serial-runners \
  --issues-exit-code 0 --show-stats=false --color never "${@:3}" >"$work/findings"

# A finding is a message, the line of source and, if it has a column, a line with a caret.
awk '
  function squeeze(line) { gsub(/[ \t]+/, " ", line); sub(/^ /, "", line); return line }
  FILENAME == ARGV[1] { old[squeeze($0)]; next }
  /^[ \t]*\^$/ { next }
  / \((lll|gocritic)\)$/ {
    getline source
    if (squeeze(source) in old) next
    $0 = $0 "\n" source
  }
  { print; failed = 1 }
  END { exit failed }
' "$work/old" "$work/findings"
