#!/usr/bin/env bash
# Prints the version of the source, which is valid for deb and rpm and sorts upward from commit to commit:
# 1.2.3 at the tag v1.2.3, and otherwise TAG+TIME.COUNT.gCOMMIT, with the tag 0.0.0 if there is none.
#
# The time of the commit comes first, because a shallow clone and a source archive cannot count commits.
# The count orders the commits of one second.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

count=0 tag='' dirty=''
if [[ -e .git ]]; then
  head=$(git log -1 --format='%ct %h')
  read -r seconds commit <<<"$head"
  count=$(git rev-list --count HEAD)
  tag=$(git describe --tags --abbrev=0 --match 'v[0-9]*' 2>/dev/null || true)
  git diff --quiet HEAD || dirty=.dirty
  if [[ -n $tag && -z $dirty && $(git rev-list --count "$tag..HEAD") == 0 ]]; then
    echo "${tag#v}"
    exit
  fi
else
  read -r seconds commit tag <packaging/commit.txt # git archive fills it in
  [[ $seconds =~ ^[0-9]+$ ]] || seconds=$(date +%s) commit=''
  [[ $tag == v[0-9]* ]] || tag=''
fi
tag=${tag:-v0.0.0}
echo "${tag#v}+$(date -u -d "@$seconds" +%Y%m%d%H%M%S).$count${commit:+.g$commit}$dirty"
