#!/usr/bin/env bash
# `version.sh` prints the version of the source, which is valid for deb and rpm and sorts upward from commit to commit:
# 1.2.3 at the tag v1.2.3, and otherwise NEXT~dev+TIME.COUNT.gCOMMIT, where NEXT is the number of the next release.
# The time of the commit comes first, because a shallow clone and a source archive cannot count commits.
# The count orders the commits of one second.
#
# `version.sh binary [VERSION]` prints the shorter form that the binary reports, NEXT-dev+COMMIT.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if [[ ${1:-} == binary ]]; then
  sed -E 's/~dev\+[0-9]+\.[0-9]+\.g/-dev+/; s/~dev\+[0-9]+\.[0-9]+$/-dev/' <<<"${2:-$(packaging/version.sh)}"
  exit
fi

count=0 dirty=''
if [[ -e .git ]]; then
  head=$(git log -1 --format='%ct %h')
  read -r seconds commit <<<"$head"
  count=$(git rev-list --count HEAD)
  tag=$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null || true)
  git diff --quiet HEAD || dirty=.dirty
else
  read -r seconds commit tag <packaging/commit.txt # git archive fills it in
  [[ $seconds =~ ^[0-9]+$ ]] || seconds=$(date +%s) commit=''
  [[ $tag == v[0-9]* && $tag != *-g$commit ]] || tag='' # a later commit is described as TAG-COUNT-gCOMMIT
fi
if [[ -n $tag && -z $dirty ]]; then
  echo "${tag#v}"
else
  echo "$(<cmd/rollcall/internal/cli/next-release.txt)~dev+$(date -u -d "@$seconds" +%Y%m%d%H%M%S).$count${commit:+.g$commit}$dirty"
fi
