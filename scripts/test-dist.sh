#!/usr/bin/env bash
# Builds the last commit outside the checkout, and uses it as a clone, as an archive and as a deb.
#
# The deb is installed on a throw-away machine: an overlay of this machine's root with its own mounts,
# processes, network and control group, in which systemd boots. This needs root on Debian or Ubuntu.
set -euo pipefail
script=$(realpath "${BASH_SOURCE[0]}")

fail() {
  printf '\nFAIL: test-dist: %s\n' "$*" >&2
  exit 1
}

step() { printf -- '-- %s\n' "$*"; }

# prints PATTERN COMMAND... requires a command to succeed with matching output, and refuses to fail with it.
prints() { ends 0 "$@"; }
refuses() { ends 1 "$@"; }
ends() {
  local out failed=0
  out=$("${@:3}" 2>&1) || failed=1
  [[ $failed == "$1" && $out =~ $2 ]] || fail "${*:3}: want failed=$1 and /$2/, got failed=$failed and:"$'\n'"$out"
}

# eventually COMMAND... repeats a command until it succeeds.
eventually() {
  local end=$((SECONDS + 90))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "$*: no success within 90 s:"$'\n'"$("$@" 2>&1)"
    sleep 0.2
  done
}

as() { runuser -u "$1" -- "${@:2}"; }

# links_work FOLDER requires the targets of all relative links of the manual in a folder.
links_work() {
  local page link
  prints '' ls "$1"/deploy/{alerts.yaml,grafana.json,nginx.conf,helm/rollcall/files/alerts.yaml}
  while IFS=: read -r page link; do
    link=${link#']('}
    [[ -e ${page%/*}/${link%?} ]] || fail "$page links to ${link%?}, which is missing"
  done < <(grep -rEo --include='*.md' '\]\([^)#:]+[)#]' "$1")
}

registers_and_finds() {
  eventually "$1" status
  prints '^ok$' curl -sS 'http://127.0.0.1:8848/nacos/v1/ns/instance' -d 'serviceName=orders&ip=127.0.0.1&port=8080'
  prints '"port":8080' curl -sS 'http://127.0.0.1:8848/nacos/v1/ns/instance/list?serviceName=orders'
  prints '127.0.0.1:8080' "$1" instance list orders
}

# serves BINARY COMMAND... starts a node with a command, uses it, and stops it as Ctrl-C does.
serves() {
  ip link set lo up
  set -m
  "${@:2}" >node.log 2>&1 &
  local job=$!
  set +m
  registers_and_finds "$1"
  kill -INT -- -$job
  wait $job 2>/dev/null || true # make ends by the same signal
  prints 'msg=stopped$' tail -n 1 node.log
}

# runs_demo BINARY starts the demo, waits until its shop works, and stops it as Ctrl-C does.
runs_demo() {
  local log
  log=$(mktemp)
  ip link set lo up
  set -m
  "$1" demo >"$log" 2>&1 &
  local job=$!
  set +m
  eventually grep '^Ctrl-C' "$log"
  local dir
  dir=$(sed -n 's/^Starting three nodes and a shop in //p' "$log")
  prints 'orders.* 3/3' "$dir/rollcall" service list
  kill -INT -- -$job
  wait $job || fail "the demo has ended with $?:"$'\n'"$(<"$log")"
  refuses '' ls "$dir"
  rm "$log"
}

# boot becomes the systemd of the throw-away machine. Of this machine's units and generators none runs.
boot() {
  local layers=$1/layers root=$1/layers/root
  mkdir "$layers" && mount -t tmpfs tmpfs "$layers"
  mkdir "$layers"/{upper,work,root}
  mount -t overlay overlay -o "lowerdir=/,upperdir=$layers/upper,workdir=$layers/work" "$root"
  mount -t proc proc "$root/proc"
  mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
  mount -t sysfs -o ro sysfs "$root/sys"
  mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
  for folder in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs "$root/$folder"; done
  chmod 1777 "$root/tmp"
  cp -a /dev/{null,zero,full,random,urandom,tty} "$root/dev"
  mkdir "$root"/dev/{pts,shm} && mount -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
  ln -s pts/ptmx "$root/dev/ptmx"
  mkdir "$root/dist" && cp "$1"/*.deb "$script" "$root/dist"
  cd "$root"
  rm -rf etc/systemd/system/* usr/lib/systemd/system/*.wants usr/lib/systemd/system-generators
  printf '[Unit]\nWants=systemd-journald.service\n' >etc/systemd/system/sysinit.target
  mkdir old && pivot_root . old && umount -l /old
  mount --make-shared /run # systemd mounts the credentials of a unit there from another namespace
  exec env -i container=test-dist setpriv --bounding-set -sys_time,-sys_module,-sys_boot,-sys_rawio \
    /lib/systemd/systemd --unit=multi-user.target
}

unit() { systemctl show --value --property "$1" rollcall; }

# administer runs on the throw-away machine, and does what docs/start/install.md says.
administer() {
  local config=/etc/rollcall/rollcall.yaml pid
  trap '(($? == 0)) || journalctl --no-pager -n 30 -u rollcall -u rollcall-link@site' EXIT
  eventually systemctl is-active multi-user.target

  step 'deb: install and start'
  prints 'systemctl enable --now rollcall' dpkg -i /dist/first.deb
  prints '^$' systemd-analyze verify /usr/lib/systemd/system/rollcall.service
  prints '^ok$' as rollcall rollcall settings validate --config $config
  prints '' systemctl enable --now rollcall
  prints '' rollcall status --wait
  prints '^rollcall$' ps -o user= -p "$(unit MainPID)"
  prints 'Seccomp:.2' cat "/proc/$(unit MainPID)/status"
  prints '^700 rollcall$' stat -c '%a %U' /var/lib/rollcall
  registers_and_finds rollcall
  prints '__start_rollcall' bash -c 'source /usr/share/bash-completion/completions/rollcall && complete -p rollcall'
  prints 'Migrate from Nacos' cat /usr/share/doc/rollcall/docs/start/migration.md
  links_work /usr/share/doc/rollcall

  step 'deb: the demo, beside the node'
  runs_demo rollcall

  step 'deb: the first commands, with and without the right to read the data folder'
  prints '' as nobody rollcall status
  prints 'http://127.0.0.1:8848/console/' rollcall console
  refuses '/var/lib/rollcall. With sudo' as nobody rollcall console
  echo 'tide-Lantern-47' >/tmp/password
  refuses 'With sudo' as nobody rollcall user add anna --role admin --password-file /tmp/password
  prints anna rollcall user add anna --role admin --password-file /tmp/password --force
  refuses 'With sudo' as nobody rollcall service list
  prints '' as nobody env HOME=/tmp rollcall login anna --password-file /tmp/password
  prints anna as nobody env HOME=/tmp rollcall user list

  step 'deb: restart after a crash; a wrong setting; another port'
  pid=$(unit MainPID)
  kill -KILL "$pid"
  eventually bash -c '[[ $(systemctl show --value -p NRestarts rollcall) == 1 ]] && rollcall user list'
  echo 'prot: 8858' >>$config
  refuses '' systemctl restart rollcall
  eventually bash -c 'journalctl -u rollcall | grep prot'
  sed -i 's/^prot:/port:/; s/^#audit-log/audit-log/' $config
  prints '' systemctl restart rollcall
  prints '' rollcall status --wait
  prints ':8858/console/' rollcall console
  refuses 'With sudo' as nobody rollcall status

  step 'deb: rotate the audit log; reload'
  pid=$(unit MainPID)
  for value in 20001 20002; do
    prints '' rollcall switch set pushCacheMillis $value
    eventually grep -i switch /var/log/rollcall/audit.log
    prints '^$' logrotate --force /etc/logrotate.d/rollcall
  done
  prints 'local admin' zcat /var/log/rollcall/audit.log.2.gz
  prints '' systemctl reload rollcall
  eventually bash -c 'journalctl -u rollcall | grep "read only at the start"'
  prints '^600 rollcall$' stat -c '%a %U' /var/log/rollcall/audit.log

  step 'deb: a link to a second node'
  prints '^$' systemd-analyze verify rollcall-link@site.service
  refuses '' ls /etc/systemd/system/*.wants/rollcall-link*
  prints '' systemd-run --unit other rollcall server --bind 127.0.0.1 --port 8868 --data-dir /var/lib/other
  local other=(env ROLLCALL_SERVER=127.0.0.1:8868 ROLLCALL_DATA_DIR=/var/lib/other rollcall)
  prints '' "${other[@]}" status --wait
  prints link "${other[@]}" user add link --role admin --password-file /tmp/password --force
  install -m 600 /tmp/password /etc/rollcall/link-site.password
  install -m 600 /dev/stdin /etc/rollcall/link-site.env <<EOF
LINK_ARGS=127.0.0.1:8868 --server 127.0.0.1:8858 --service '*' --listen 127.0.0.1:9850
LINK_USERNAME=link
ROLLCALL_TOKEN=$(rollcall token add link --role admin)
EOF
  prints '' systemctl enable --now rollcall-link@site
  eventually curl -fsS http://127.0.0.1:9850/readyz

  step 'deb: a renderer'
  prints '^$' systemd-analyze verify rollcall-render@shop.service
  prints '' rollcall appconfig set shop.txt /tmp/password
  install -m 600 /dev/stdin /etc/rollcall/render-shop.env <<EOF
RENDER_ARGS=--data-id shop.txt /etc/shop.txt
RENDER_RELOAD=test -z "\$ROLLCALL_TOKEN" && cp /etc/shop.txt /etc/shop.loaded
ROLLCALL_SERVER=127.0.0.1:8858
ROLLCALL_TOKEN=$(rollcall token add shop --role reader)
EOF
  prints '' systemctl enable --now rollcall-render@shop
  eventually cmp /tmp/password /etc/shop.loaded

  step 'deb: upgrade'
  prints 'systemctl restart rollcall' dpkg -i /dist/second.deb
  prints "^$pid\$" unit MainPID
  prints '^port: 8858$' tail -n 1 $config
  prints '' systemctl restart rollcall
  prints '' rollcall status --wait
  prints anna rollcall user list

  step 'deb: remove, purge, and install again'
  prints '/var/lib/rollcall and the user rollcall are kept' dpkg -r rollcall
  refuses '' pgrep -u rollcall
  refuses '' systemctl is-active rollcall-link@site
  refuses '' systemctl is-active rollcall-render@shop
  refuses '' ls /etc/systemd/system/*.wants/rollcall-link*
  prints '' systemctl stop other
  [[ -e $config && ! -L /etc/systemd/system/multi-user.target.wants/rollcall.service ]] || fail 'a removal must keep the settings and disable the unit'
  prints 'are kept' dpkg -P rollcall
  prints '' dpkg -i /dist/second.deb
  prints '' systemctl start rollcall
  prints '' rollcall status --wait
  prints anna rollcall user list

  step 'deb: start without the directory for backups'
  mv /var/backups/rollcall /var/backups/away
  prints '' systemctl restart rollcall
  mv /var/backups/away /var/backups/rollcall
  prints '' systemctl stop rollcall
  prints '^success$' unit Result

  joins_a_cluster
}

# joins_a_cluster installs this machine as n1 with the script of `rollcall init`. n2 and n3 run here on other ports.
joins_a_cluster() {
  step 'deb: rollcall init; a scheduled backup; purge'
  local n ssh=/tmp/bin/ssh
  mkdir /tmp/bin /tmp/workstation && cd /tmp/workstation
  printf '#!/bin/sh\nshift 2 && exec "$@"\n' >$ssh && chmod +x $ssh
  echo '127.0.0.1 n1 n2 n3' >>/etc/hosts
  prints install.sh env XDG_CONFIG_HOME="$PWD" rollcall init n1 n2 n3
  local install=(env PATH="/tmp/bin:$PATH" production/install.sh --new n1)
  refuses 'nothing was changed' "${install[@]}"
  rm -r /var/lib/rollcall
  "${install[@]}" >install.log 2>&1 &
  eventually grep waiting install.log # systemctl does not wait for the other nodes
  for n in 2 3; do
    prints '' systemd-run --unit n$n rollcall server --node n$n --port 88${n}0 --data-dir /var/lib/n$n \
      --cluster production --secret-file /etc/rollcall/secret --bootstrap-expect 3 --join n1:7847
  done
  wait $! || fail "install.sh: $(<install.log)"
  prints '^600 rollcall.644 root$' stat -c '%a %U' /etc/rollcall/{secret,rollcall.yaml}
  prints '^enabled$' systemctl is-enabled rollcall
  prints '^700 rollcall$' stat -c '%a %U' /var/backups/rollcall
  prints admin rollcall user add admin --role admin --password-file production/password
  eventually bash -c 'rollcall snapshot inspect /var/backups/rollcall/*.snapshot --secret-file production/secret'
  prints 'backups in /var/backups/rollcall are kept' dpkg -P rollcall
  prints '' ls /var/backups/rollcall/*.snapshot
}

# on_machine boots the throw-away machine with the packages in $scratch, and administers it.
on_machine() {
  local parent init
  parent=$(findmnt -nf -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)
  cgroup=$(mktemp -d "$parent/rollcall-test-XXXXXX")
  (
    echo $BASHPID >"$cgroup/cgroup.procs"
    exec unshare --mount --net --pid --ipc --uts --cgroup --fork --kill-child "$script" boot "$scratch"
  ) &
  machine=$!
  eventually pgrep -P $machine -x systemd
  init=$(pgrep -P $machine -x systemd)
  nsenter --all --target "$init" env -i PATH=/usr/sbin:/usr/bin HOME=/root /dist/test-dist.sh administer
}

clean_up() {
  if [[ -n $machine ]]; then
    kill -KILL "$machine"
    wait "$machine" 2>/dev/null || true
  fi
  [[ -z $cgroup ]] || eventually find "$cgroup" -depth -type d -delete
  rm -rf "$scratch"
}

main() {
  [[ $(id -u) == 0 ]] || fail 'it needs root for its namespaces'
  for program in curl dpkg ip logrotate rpm systemd-analyze unshare; do
    command -v $program >/dev/null || fail "$program is missing"
  done
  scratch=$(mktemp -d) machine='' cgroup=''
  trap clean_up EXIT
  chmod 755 "$scratch"
  unset SUDO_USER MAKEFLAGS MAKELEVEL "${!ROLLCALL_@}"
  local arch first second alone=(unshare --net --pid --fork --kill-child "$script")
  arch=$(dpkg --print-architecture)
  local dist=(make dist "NFPM=$NFPM" "PLATFORMS=linux/$arch")

  step 'clone: make install, make run, make uninstall'
  git clone -q "file://$(git -C "$(dirname "$script")" rev-parse --show-toplevel)" "$scratch/clone"
  cd "$scratch/clone"
  prints installed make install DESTDIR="$scratch/stage" PREFIX=/usr
  "${alone[@]}" serves "$scratch/stage/usr/bin/rollcall" make run
  refuses 'sudo make install' as nobody env SUDO_USER=nobody make install PREFIX="$scratch/stage/usr"
  refuses 'sudo make uninstall' as nobody make uninstall PREFIX="$scratch/stage/usr"
  prints removed make uninstall DESTDIR="$scratch/stage" PREFIX=/usr
  prints '^$' find "$scratch/stage" -type f

  step 'clone: a module that imports the SDK'
  (
    mkdir "$scratch/module" && cd "$scratch/module"
    printf 'package module\nimport _ "rollcall/client"\n' >a.go
    printf 'package module\nimport _ "rollcall/client/clienttest"\n' >a_test.go
    prints '' go mod init example.com/module
    prints '' go mod edit -replace rollcall=../clone
    prints '' go mod tidy
    prints '' go vet .
  )

  step 'archive'
  prints SHA256SUMS "${dist[@]}"
  first=$(packaging/version.sh)
  (cd bin/dist && prints OK sha256sum -c SHA256SUMS)
  cp bin/dist/*.deb "$scratch/first.deb"
  tar -xzf bin/dist/*.tar.gz -C "$scratch"
  (
    cd "$scratch/rollcall_${first}_linux_$arch"
    prints '' ls LICENSE NOTICE README.md completions/rollcall.{bash,zsh,fish}
    links_work .
    refuses 'not a dynamic executable' ldd rollcall
    [[ $(./rollcall version) == "$("$scratch/clone/packaging/version.sh" binary "$first")" ]] || fail "the binary does not have the version $first"
    "${alone[@]}" serves ./rollcall ./rollcall server --config rollcall.yaml
    "${alone[@]}" runs_demo ./rollcall
  )

  step 'rpm: contents and scripts'
  local query=(rpm --dbpath "$scratch/rpmdb" -qp bin/dist/*.rpm)
  prints '/usr/bin/rollcall -rwxr-xr-x' "${query[@]}" --qf '[%{FILENAMES} %{FILEMODES:perms}\n]'
  prints '/etc/rollcall/rollcall.yaml cn' "${query[@]}" --qf '[%{FILENAMES} %{FILEFLAGS:fflags}\n]'
  prints '/etc/logrotate.d/rollcall cn' "${query[@]}" --qf '[%{FILENAMES} %{FILEFLAGS:fflags}\n]'
  prints 'LICENSE.*deploy/alerts.yaml.*docs/README.md.*examples/provider' "${query[@]}" --list
  prints 'rollcall-link@.service.*rollcall-render@.service.*rollcall.service.*completions/rollcall.*rollcall.fish.*site-functions/_rollcall' "${query[@]}" --list
  prints 'postinstall.*useradd.*preuninstall.*systemctl stop.*postuninstall.*are kept' "${query[@]}" --scripts

  step 'source archive of the next commit, without git'
  git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m next
  git archive --prefix=source/ HEAD | tar -x -C "$scratch"
  cd "$scratch/source"
  prints SHA256SUMS "${dist[@]}"
  cp bin/dist/*.deb "$scratch/second.deb"
  for second in "$(dpkg-deb -f "$scratch/second.deb" Version)" "$("$scratch/clone/packaging/version.sh")"; do
    prints '' dpkg --compare-versions "$first" lt "$second"
    prints '^-1$' rpm --eval "%{lua:print(rpm.vercmp('$first', '$second'))}"
  done

  on_machine
  echo 'ok: test-dist'
}

"${@:-main}"
