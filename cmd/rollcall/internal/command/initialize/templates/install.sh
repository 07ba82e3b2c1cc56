#!/usr/bin/env sh
# Installs nodes of the cluster {{.Name}} on machines that have the package. Written by `rollcall init`.
#
#   install.sh --new HOST...       starts the first {{len .Hosts}} nodes, which form a new cluster
#   install.sh --restore HOST...   does the same after a loss of data: the cluster waits for `rollcall snapshot restore`
#   install.sh HOST...             adds or replaces machines, or distributes a changed secret
#   install.sh --apply HOST...     applies changed settings and files, and restarts the nodes in turn
#
# It copies rollcall.yaml, secret, files/* and files/HOST/* from its own directory to /etc/rollcall. Without --apply, a
# member of a cluster gets only the secret, and is not restarted. You can run the script again after any error.
! grep -q "$(printf '\r')" "$0" || { echo "$0 has Windows line ends (CRLF): save it with LF" >&2 && exit 2; } # hides the CR
set -eu

# These texts run as root on a machine. `rollcall prepare-node` reads the files there, with the parser of a node.
prologue='
  set -eu
  umask 077
  fail() {
    echo "$host: $*" >&2
    exit 1
  }
  cd /etc/rollcall 2>/dev/null && id rollcall >/dev/null 2>&1 || fail "install the deb or the rpm first"
  find . -maxdepth 1 -name ".install-*" -mmin +10 -exec rm -r {} + # of a script that was killed
  work=$(mktemp -d .install-XXXXXX)
  mkdir $work/files $work/previous $work/added
  undo=
  trap "set +e; \$undo; rm -r $work" EXIT
  trap "exit 1" HUP INT PIPE TERM

  receive() { printf %s "$2" | base64 -d >"$work/$1"; }
  prepare() { rollcall prepare-node "$PWD" $work "$@" || fail "nothing was changed"; }
  running() { [ "$(systemctl is-active rollcall)" = active ]; }
  read_state() {
    state=$(prepare state)
    [ $state != empty ] || ! running ||
      fail "nothing was changed, because a node runs whose data is not in the data-dir of $PWD/rollcall.yaml: correct that file"
  }
  refuse_foreign() {
    fail "nothing was changed, because the node has data and none of the secrets in your file." \
      "Check the host and the file. If the data is not needed, stop the node and move the data away"
  }
  node_is() { [ "$(rollcall node get --context= --jq "$1" 2>/dev/null)" = true ]; }
  unjoined=".cluster == \"\" and .lastIndex == 0"
  install_files() {
    for file in $work/files/*; do
      name=${file##*/}
      case $name in
      rollcall.yaml | installed.yaml) chmod 644 "$file" ;;
      *) chown rollcall: "$file" ;;
      esac
      if [ -e "./$name" ]; then cp -Pp "./$name" $work/previous; else : >"$work/added/$name"; fi
      mv "$file" .
    done
  }
'
check_unused='
  read_state
  [ $state = empty ] || node_is ".dataLost == true or ($unjoined)" || {
    [ $state = member ] || refuse_foreign
    fail "nothing was changed, because this node may belong to a cluster, which the others would join." \
      "Stop the nodes on all hosts, move the contents of their data directories away, and run this script again"
  }
'
install_node='
  read_state
  [ $state != member ] || systemctl start rollcall || true # only a running node tells whether it has joined
  if [ $state = empty ] || node_is "$unjoined"; then
    prepare install "$@"
    install_files
    verb=restart result="installed the settings and the secret"
  elif [ $state = member ]; then
    verb=start result="installed the secret; a node with data keeps its settings"
  else
    refuse_foreign
  fi
  [ ! -e secret ] || cmp -s secret $work/secret || cat secret >"$(mktemp secret.replaced-XXXXXX)"
  chown rollcall: $work/secret
  mv $work/secret secret
  systemctl enable --quiet rollcall
  systemctl $verb rollcall || fail "the node did not start: see journalctl -u rollcall"
  echo "$host: $result"
'
check_member='
  read_state
  [ $state = member ] || fail "nothing was changed, because this machine has no node with one of the secrets in your file." \
    "Check the host, or install it without --apply"
  prepare apply
'
apply_settings='
  # await_safety CONDITION ignores the invalid files of other nodes, which this run may be about to repair.
  await_safety() {
    safe="($1) and all(.problems[]; .severity == \"warning\" or .code == \"reload-failed\")"
    deadline=$(($(date +%s) + 120))
    until [ "$(rollcall status --context= --wait 5s --jq "$safe" 2>/dev/null)" = true ]; do
      [ "$(date +%s)" -lt $deadline ] || {
        rollcall status --context= >&2 || true
        fail "the cluster cannot tolerate a restart. Apply the fixes above, and name a stopped node as the first host"
      }
      sleep 1
    done
  }
  put_back() {
    for file in $work/added/*; do rm -f "./${file##*/}"; done
    for file in $work/previous/*; do mv "$file" .; done
    [ $# = 0 ] || systemctl restart rollcall
    echo "$host: the previous settings and files are back in place" >&2
  }
  undo=put_back
  install_files
  sudo -u rollcall rollcall settings validate --config "$PWD/rollcall.yaml" >/dev/null ||
    fail "the node would not start with your settings and files"
  if running; then
    await_safety ".mayFail > 0 or (.nodes | length) == 1"
  fi
  undo="put_back and restart"
  systemctl restart rollcall || fail "the node did not start: see journalctl -u rollcall"
  await_safety true
  undo=
  echo "$host: applied the settings and restarted"
'
show_problems='
  status=$(XDG_CONFIG_HOME=$PWD/$work rollcall status 2>/dev/null) || echo "$status" >&2 # its fixes then name no context
'
await_cluster='
  status=$(rollcall status --context= --wait 2m) || {
    echo "$status" >&2
    fail "the cluster is not safe. Apply the fixes above, or see journalctl -u rollcall on each machine," \
      "and run this script again$advice"
  }
  want=$(rollcall secret fingerprint /etc/rollcall/secret)
  tries=0 # nodes read the secret file every 5 seconds
  until [ "$(rollcall node list --context= --jq "[.[].secrets | values] | unique | .[][]")" = "$want" ]; do
    tries=$((tries + 1))
    [ $tries -le 30 ] || fail "the nodes have different secret files: run this script with all hosts"
    sleep 1
  done
  echo "$host: ready"
'
# The first nodes can form a cluster. If all of them lose their data, it must not start empty.
guard_data='
  prepare guard
  install_files
'
await_leader='
  formed="any(.role == \"leader\") and (map(select(.voter)) | length) >= {{len .Hosts}}"
  tries=0 # the cluster is not safe before the restore
  until [ "$(rollcall node list --context= --jq "$formed" 2>/dev/null)" = true ]; do
    tries=$((tries + 1))
    [ $tries -le 120 ] || fail "the nodes have not formed a cluster: $(rollcall status --context= 2>&1)"
    sleep 1
  done
  echo "$host: in the cluster; continue with rollcall snapshot restore"
'

usage() {
  printf '%s\n' "$1" "usage: $0 [--new | --restore | --apply] HOST..." >&2
  exit 2
}

# remote SCRIPT runs on $host. It sends everything on standard input, which keeps the secret out of process lists.
remote() {
  printf '%s\n' "host=$host advice='$advice'" "set -- $lines" "$prologue" "{ $1 } </dev/null" | ssh "$host" sudo sh || {
    [ $? != 255 ] || echo "$host: ssh has failed; run this script again when the machine is reachable." \
      "If you have replaced the machine, first forget its old key with: ssh-keygen -R $host" >&2
    exit 1
  }
}

# send SCRIPT is remote for a script that needs the files of this directory.
send() {
  files=
  attach "$dir/rollcall.yaml" rollcall.yaml
  attach "$dir/secret" secret
  for file in "$dir"/files/* "$dir/files/$host"/*; do
    [ -f "$file" ] || [ -L "$file" ] && [ ! -d "$file" ] || continue
    case ${file##*/} in
    rollcall.yaml | installed.yaml | secret | *\'*) usage "$file has a reserved name, or a quote in its name: rename it" ;;
    esac
    attach "$file" "files/${file##*/}"
  done
  remote "$files $1"
}

attach() {
  content=$(base64 <"$1")
  files="$files receive '$2' '$content';"
}

serves_clients() { rollcall healthcheck --context= --server "https://$host:8848" --ca "$dir/ca.pem"; }

install() { send "$install_node"; }

# apply also checks the node from here, because the node cannot know whether clients accept its certificate.
apply() {
  send "$check_member$apply_settings"
  ! $served || serves_clients || {
    echo "$host: the node has your settings, but does not serve this machine, so the other hosts were left alone." \
      "Correct the settings or ca.pem, and run this script again" >&2
    exit 1
  }
}

dir=$(dirname "$0")
check= step=install await=$await_cluster lines= advice=
case ${1-} in
--new) await=$await_cluster$guard_data lines="'bootstrap-expect: {{len .Hosts}}'" && shift ;;
--restore) check=$check_unused await=$await_leader lines="'bootstrap-expect: {{len .Hosts}}' 'await-restore: true'" && shift ;;
--apply) check=$check_member step=apply && shift ;;
-*) usage "$1 is no option of this script" ;;
*) advice='. The first start of a cluster needs --new' ;;
esac
[ $# -gt 0 ] || usage 'HOST is missing'
for host; do
  case $host in
  -*) usage "$host is no host; an option must be the first argument" ;;
  '' | *[!A-Za-z0-9_.:-]*) usage "HOST is '$host': it must be one DNS name or IP address; set a user in ~/.ssh/config" ;;
  esac
done
for sub in "$dir"/files/*/; do
  case " {{join .Hosts " "}} $* * " in
  *" $(basename "$sub") "*) ;;
  *) echo "note: $sub is left out, because none of these hosts has its name" >&2 ;;
  esac
done
rollcall secret fingerprint "$dir/secret" >/dev/null # a damaged file must not reach a node

[ -z "$check" ] || for host; do send "$check"; done
served=false # by any host, so that a repeated run does not pass the node that it has broken
[ $step = install ] || for host; do ! serves_clients >/dev/null 2>&1 || served=true; done
for host; do $step; done
[ $step = install ] || { remote "$show_problems" && exit; }
echo 'waiting for the cluster'
for host; do remote "$await"; done
