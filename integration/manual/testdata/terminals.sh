# For pages that start nodes in other terminals, and stop them later.

# rollcall: a server in the background writes NAME.pid, so that `stop NAME` stands for Ctrl-C.
rollcall() {
  if [ "${1-}" = server ] && [ "$BASHPID" != $$ ]; then
    local name=n1
    [[ "$*" =~ --node\ ([^ ]+) ]] && name=${BASH_REMATCH[1]}
    echo "$BASHPID" >"$name.pid"
    exec rollcall "$@"
  fi
  command rollcall "$@"
}
