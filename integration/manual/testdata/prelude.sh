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
  sdk-application "${application_flags[@]}" -app "$@" >>"$1.log" 2>&1 &
  echo $! >"$1.pid"
  await grep -qx ready "$1.log"
}

# production: builds the cluster of docs/start/production.md with the commands that `rollcall init` prints. The shell
# becomes the workstation, with the directory production and a login as admin, which applications use too.
production() {
  machines && rollcall init n1 n2 n3 >"$MACHINES/init.txt" || return
  sed -n 's/^  //p' "$MACHINES/init.txt" | bash -e || return
  application_flags=(-server https://n1:8848,https://n2:8848,https://n3:8848 -ca "$PWD/production/ca.pem"
    -username admin -password "$(<production/password)")
}

# restart_together: makes `install.sh --apply` restart all nodes at once, which is quicker than the rolling restart that
# docs/operate/cluster.md tests. The script still validates and installs the files, and waits for the cluster.
restart_together() {
  sed -i -e 's/^  if running; then$/  if false; then # together/' \
    -e 's/^for host; do $step; done$/all=; for host; do $step \& all="$all $!"; done; for p in $all; do wait $p; done # together/' \
    production/install.sh && [ "$(grep -c '# together$' production/install.sh)" = 2 ]
}

# machines: makes the shell the workstation at 10.57.0.10, and creates n1 to n3. stand-in.sh has their commands.
machines() {
  local n name
  export MACHINES=$HOME/.machines
  mkdir -p "$MACHINES/bin" && PATH=$MACHINES/bin:$PATH || return
  for name in ssh scp sudo dpkg systemctl journalctl; do
    ln -s "$REPOSITORY/integration/manual/testdata/stand-in.sh" "$MACHINES/bin/$name"
  done
  echo '127.0.0.1 localhost rollcall.example.com' >"$MACHINES/hosts"
  for n in {1..9}; do echo "10.57.0.$n n$n"; done >>"$MACHINES/hosts"
  hostname workstation && mount --bind "$MACHINES/hosts" /etc/hosts || return
  ip link add lan type bridge && ip address add 10.57.0.10/24 dev lan && ip link set lan up || return
  for n in 1 2 3; do machine $n || return; done
}

# machine N: creates nN at 10.57.0.N with the package and nothing else, in place of a machine of that name. It has its
# own network, host name, /etc and /var. Only root exists in the user namespace, so the user rollcall has its id.
machine() {
  local root=$MACHINES/n$1
  [ ! -e "$root/pid" ] || crash "n$1"
  rm -rf "$root" && mkdir -p "$root"/{etc/rollcall,var/{lib,log,backups}/rollcall,home} || return
  cp "$REPOSITORY/packaging/rollcall.yaml" "$root/etc/rollcall"
  sed "s/.* n$1$/127.0.1.1 n$1/" "$MACHINES/hosts" >"$root/etc/hosts" # as on Debian
  printf '%s:x:0:0::/:/bin/sh\n' root rollcall >"$root/etc/passwd"
  printf '%s:x:0:\n' root rollcall >"$root/etc/group"
  unshare --net --uts --mount sh -c "hostname n$1 && mount --bind $root/etc /etc && touch $root/up && exec sleep infinity" &
  echo $! >"$root/pid"
  disown
  await test -e "$root/up"
  # A replacement keeps the MAC address, which the others have cached.
  ip link add "n$1" type veth peer name eth0 address "02:00:00:00:00:0$1" netns "$(<"$root/pid")" &&
    ip link set "n$1" master lan up &&
    ssh -n "n$1" "mount --bind $root/var /var && ip link set lo up && ip address add 10.57.0.$1/24 dev eth0 && ip link set eth0 up"
}

# crash MACHINE: turns a machine such as n3 off for good, without a shutdown.
crash() {
  ssh -n "$1" systemctl kill --signal KILL rollcall
  ip link delete "$1" && kill -KILL "$(<"$MACHINES/$1/pid")" && rm "$MACHINES/$1/pid"
}
