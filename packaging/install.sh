#!/usr/bin/env bash
# `install.sh install|uninstall FOLDER` puts bin/rollcall and its completions below a folder such as
# /usr/local, or removes them.
set -euo pipefail
action=$1 root=$2
binary=$(dirname "${BASH_SOURCE[0]}")/../bin/rollcall
umask 022

shells=(bash zsh fish)
completions=(share/bash-completion/completions/rollcall share/zsh/site-functions/_rollcall share/fish/vendor_completions.d/rollcall.fish)
files=(bin/rollcall "${completions[@]}")

fail() {
  printf '%s\n' "make $action: $1" "${@:2}" >&2
  exit 1
}

# The check comes first, so that a refusal changes nothing.
for file in "${files[@]}"; do
  [[ $action == install || -e $root/$file ]] || continue
  folder=$(dirname "$root/$file")
  until [[ -e $folder ]]; do folder=$(dirname "$folder"); done
  [[ -w $folder ]] || fail "$(id -un) may not write to $folder. Run one of:" "  sudo make $action" "  make $action PREFIX=~/.local"
done

if [[ $action == uninstall ]]; then
  found=''
  for file in "${files[@]}"; do
    if [[ -e $root/$file ]]; then
      rm "$root/$file"
      echo "removed $root/$file"
      found=yes
    fi
  done
  [[ -n $found ]] || echo "nothing is installed below $root; PREFIX selects another directory"
  exit
fi

[[ -x $binary ]] || fail 'bin/rollcall is missing: run make build first, without sudo'
for file in "${files[@]}"; do mkdir -p "$(dirname "$root/$file")"; done
install -m 755 "$binary" "$root/bin/rollcall"
for i in "${!shells[@]}"; do
  "$binary" completion "${shells[i]}" >"$root/${completions[i]}"
done
echo "installed $root/bin/rollcall, version $("$binary" version)"
