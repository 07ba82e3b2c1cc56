# The shell of the page is the workstation. The machines n1 to n3 are namespaces on a bridge, each with its own
# host name, /etc and /var. Their sudo, dpkg and systemctl are stand-ins: make test-dist covers the real package.

# machines: creates the three machines, and a file in place of the package.
machines() {
  local n
  : >rollcall_0_amd64.deb
  printf '%s\n' '127.0.0.1 localhost rollcall.example.com' '10.57.0.1 n1' '10.57.0.2 n2' '10.57.0.3 n3' >hosts
  hostname workstation && mount --bind hosts /etc/hosts || return
  ip link add lan type bridge && ip address add 10.57.0.10/24 dev lan && ip link set lan up || return
  for n in 1 2 3; do machine $n || return; done
}

# machine N: creates nN at 10.57.0.N. Only root exists in the user namespace, so the user rollcall has its id.
machine() {
  local root=$HOME/n$1
  mkdir -p "$root"/{etc/cron.d,var,home} || return
  sed "s/.* n$1$/127.0.1.1 n$1/" hosts >"$root/etc/hosts" # as on Debian
  printf '%s:x:0:0::/:/bin/sh\n' root rollcall >"$root/etc/passwd"
  unshare --net --uts --mount sh -c "hostname n$1 && mount --bind $root/etc /etc && touch $root/up && exec sleep infinity" &
  echo $! >"$root/pid"
  await test -e "$root/up"
  ip link add "n$1" type veth peer name eth0 netns $! && ip link set "n$1" master lan up &&
    ssh "n$1" "mount --bind $root/var /var && ip link set lo up && ip address add 10.57.0.$1/24 dev eth0 && ip link set eth0 up"
}

# ssh MACHINE COMMAND...: runs a command in the home directory of a machine.
ssh() {
  nsenter --target "$(<"$HOME/$1/pid")" --net --uts --mount env HOME="$HOME/$1/home" \
    bash -c "$(declare -f sudo dpkg systemctl); cd && ${*:2}"
}

scp() { cp "$1" "$HOME/${2%%:*}/home/${2#*:}"; }

sudo() { "$@"; }

dpkg() { [ -e "$2" ] && mkdir -p /etc/rollcall /var/lib/rollcall /var/log/rollcall; }

# systemctl enable|restart ...: runs the commands of the unit, and returns when the node listens.
systemctl() {
  if [ "$1" = restart ]; then
    kill "$(</var/node.pid)" && flock /var/node.lock true || return
  fi
  rollcall config validate --config /etc/rollcall/rollcall.yaml || return
  (cd / && flock 9 && exec rollcall server --config /etc/rollcall/rollcall.yaml) 9>/var/node.lock >>/var/node.log 2>&1 &
  echo $! >/var/node.pid
  until curl -fsS http://127.0.0.1:8848/livez >/dev/null 2>&1; do sleep 0.05; done
}

# balancer: runs HAProxy on the workstation, with the file of the page.
balancer() { haproxy -D -f haproxy.cfg; }

# cron_job MACHINE NAME: runs the command of a file in /etc/cron.d.
cron_job() { ssh "$1" "$(cut -d' ' -f7- "$HOME/$1/etc/cron.d/$2" | sed 's/\\%/%/g')"; }
