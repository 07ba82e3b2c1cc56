#!/usr/bin/env bash
# Checks the types, the format and the unit tests of the console, and that ../dist was built from these sources.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
built=$(mktemp -d)
trap 'rm -r "$built"' EXIT

npx tsc
npx tsc -p test
npx biome ci --error-on-warnings --colors=off

"${GO:-go}" run github.com/evanw/esbuild/cmd/esbuild test/*.test.ts --bundle --platform=node --log-level=warning --outdir="$built/test"
node --test --test-reporter=spec "$built"/test/*.js

"${GO:-go}" run ./build -o "$built/dist"
diff -rq ../dist "$built/dist" || { echo 'the built console differs from its sources: run make console' >&2; exit 1; }
