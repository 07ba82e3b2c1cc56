# Functions for the directive "run" of all pages.

# await COMMAND...: repeats a command until it succeeds.
await() { until "$@" >/dev/null 2>&1; do sleep 0.05; done; }

# prints TEXT COMMAND...: succeeds if the output of a command has a text.
prints() { grep -qF -- "$1" <<<"$("${@:2}" 2>&1)"; }

# ready [ADDRESS...]: waits for nodes, by default for the one at 127.0.0.1.
ready() {
  local address
  for address in "${@:-127.0.0.1}"; do await curl -fsS "http://$address:8848/readyz"; done
}

# node [FLAG...]: starts a node as `rollcall server` does, and waits for it.
node() {
  rollcall server "$@" >>n1.log 2>&1 &
  echo $! >n1.pid
  ready
}

# member N [FLAG...]: starts the node nN of a cluster at 127.0.0.N, with the file ./secret.
# The data folder of n1 is the default one, so that commands find it.
member() {
  local data=rollcall-data
  [ "$1" = 1 ] || data=data-$1
  rollcall server --node "n$1" --bind "127.0.0.$1" --data-dir "$data" --secret-file secret \
    --join 127.0.0.1:7847,127.0.0.2:7847,127.0.0.3:7847 "${@:2}" >>"n$1.log" 2>&1 &
  echo $! >"n$1.pid"
}

# cluster [FLAG...]: starts n1 to n3, and waits until one of them may fail.
cluster() {
  local n
  [ -e secret ] || rollcall secret new --file secret
  for n in 1 2 3; do member $n --bootstrap-expect 3 "$@"; done
  ready 127.0.0.{1,2,3}
  await rollcall status --wait
}

# stop NAME [SIGNAL]: ends a process that has written NAME.pid, such as n1.
stop() {
  kill "-${2:-TERM}" "$(<"$1.pid")"
  wait "$(<"$1.pid")" || true
}

# stop_all: kills everything that the page has started in the background.
stop_all() {
  [ $$ = 1 ] || return # only in the namespace of a page
  kill -KILL -1 || true
  wait
}

# reset: ends all processes, and continues in an empty directory.
reset() {
  stop_all
  cd "$(mktemp -d -p "$HOME")" && HOME=$PWD
}

# provider SERVICE IP PORT [FLAG...]: keeps an ephemeral instance registered; stop SERVICE-PORT ends it.
provider() {
  rollcall instance register "$1" --ip "$2" --port "$3" --keep "${@:4}" >"$1-$3.log" 2>&1 &
  echo $! >"$1-$3.pid"
  await test -s "$1-$3.log"
}

# application NAME [FLAG...]: starts a program with the Go SDK; stop NAME ends it. Its flags, such as
# -register IP:PORT, -subscribe SERVICE and -config DATAID, are in ../application_test.go.
application() {
  : >"$1.log"
  sdk-application -app "$@" >>"$1.log" 2>&1 &
  echo $! >"$1.pid"
  await grep -qx ready "$1.log"
}
