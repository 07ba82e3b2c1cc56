#!/usr/bin/env bash
# `manual.sh DIRECTORY` copies the manual, deploy/ and the example programs into a directory. A link to any other
# file of the source becomes text with its path.
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# cp follows the symbolic links of the Helm chart, which a zip file for Windows cannot have.
find -L LICENSE NOTICE CHANGELOG.md README*.md docs deploy examples/*/ -type f ! -name '*_test.*' ! -path deploy/alerts.go \
  ! -path '*/target/*' -exec cp --parents --no-preserve=mode -t "$out" {} +

cd "$out"
grep -rEo --include='*.md' '\]\(\.\./[^)#]+' . | sort -u | while IFS=: read -r page link; do
  target=${link#']('}
  [[ ! -e ${page%/*}/$target ]] || continue
  path=${target//..\//} to="\(${target//./\\.}(#[^)]*)?\)"
  sed -Ei "s|\[$path\]$to|\`$path\`|g; s|\[([^]]*)\]$to|\1 (source: \`$path\`)|g" "$page"
done
