#!/bin/sh
# Installs nodes of the cluster {{.Name}} on machines that have the package. Written by `rollcall init`.
#
#   install.sh --new HOST...       starts the first {{len .Hosts}} nodes, which form a new cluster
#   install.sh --restore HOST...   does the same after a loss of data: the cluster waits for `rollcall snapshot restore`
#   install.sh HOST...             adds or replaces machines, or distributes a changed secret
#
# It copies rollcall.yaml and secret from its own directory, starts the nodes, and waits until the cluster is safe.
# A member of a cluster keeps its settings and is not restarted, so you can run the script again after an error.
set -eu

# These texts run as root on a machine. $settings and $secret are in base64.
prologue='
  set -eu
  fail() {
    echo "$host: $*" >&2
    exit 1
  }
  cd /etc/rollcall 2>/dev/null && id rollcall >/dev/null 2>&1 || fail "install the deb or the rpm first"
  data=$(sed -n "s/^data-dir: *\([^ ]*\).*/\1/p" rollcall.yaml | tr -d "\042\047")
  data=${data:-/var/lib/rollcall}
  node_is() { [ "$(rollcall node get --context= --jq "$1" 2>/dev/null)" = true ]; }
  unjoined=".cluster == \"\" and .lastIndex == 0"
'
check_unused='
  [ ! -e "$data/raft" ] || node_is ".dataLost == true or ($unjoined)" ||
    fail "nothing was changed, because this node may belong to a cluster, which the others would join." \
      "Stop the nodes on all hosts, move $data away on each, and run this script again"
'
install_node='
  umask 077
  trap "rm -f secret.new" EXIT
  printf %s "$secret" | base64 -d >secret.new
  shares_secret() { grep -sxFf secret.new secret | grep -q "^[^#]"; }
  ! shares_secret || [ ! -e "$data/raft" ] || systemctl start rollcall || true # only a running node tells its state
  if [ ! -e "$data/raft" ] || node_is "$unjoined"; then
    old=$(cat rollcall.yaml)
    printf %s "$settings" | base64 -d >rollcall.yaml
    for key in node advertise; do
      if ! grep -q "^$key:" rollcall.yaml && own=$(echo "$old" | grep "^$key:"); then
        echo "$own" >>rollcall.yaml
        echo "$host: kept the line \"$own\" in /etc/rollcall/rollcall.yaml"
      fi
    done
    chmod 644 rollcall.yaml
    verb=restart result="installed the settings and the secret"
  elif shares_secret; then
    verb=start result="installed the secret; a node with data keeps its settings"
  else
    fail "nothing was changed, because the node has data in $data and none of the secrets in your file." \
      "Check the host and the file. If the data is not needed, stop the node and move the data away"
  fi
  chown rollcall: secret.new
  mv secret.new secret
  systemctl enable --quiet rollcall
  systemctl $verb rollcall || fail "the node did not start: see journalctl -u rollcall"
  echo "$host: $result"
'
await_cluster='
  status=$(rollcall status --context= --wait 2m) || {
    echo "$status" >&2
    fail "the cluster is not safe. Apply the fixes above, or see journalctl -u rollcall on each machine," \
      "and run this script again. The first start of a cluster needs --new"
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
  grep -q "^await-restore:" rollcall.yaml || echo "await-restore: true" >>rollcall.yaml
'
await_leader='
  formed="any(.role == \"leader\") and (map(select(.voter)) | length) >= {{len .Hosts}}"
  tries=0 # the cluster is not safe before the restore
  until [ "$(rollcall node list --context= --jq "$formed" 2>/dev/null)" = true ]; do
    tries=$((tries + 1))
    [ $tries -le 120 ] || fail "the nodes have not formed a cluster: see journalctl -u rollcall on each machine"
    sleep 1
  done
  echo "$host: in the cluster; continue with rollcall snapshot restore"
'

usage() {
  printf '%s\n' "$1" "usage: $0 [--new | --restore] HOST..." >&2
  exit 2
}

# remote SCRIPT runs on $host. It sends everything on standard input, which keeps the secret out of process lists.
remote() {
  printf '%s\n' "host=$host" "$prologue" "{ $1 } </dev/null" | ssh "$host" sudo sh || {
    [ $? != 255 ] || echo "$host: ssh has failed; run this script again when the machine is reachable" >&2
    exit 1
  }
}

# set_line 'KEY: VALUE' replaces a line of $settings, because a node refuses a repeated key.
set_line() { settings=$(printf '%s\n' "$settings" | sed "/^${1%%:*}:/d" && echo "$1"); }

dir=$(dirname "$0")
settings=$(cat "$dir/rollcall.yaml")
check= await=$await_cluster
case ${1-} in
--new) await=$await_cluster$guard_data ;;
--restore) check=$check_unused await=$await_leader && set_line 'await-restore: true' ;;
esac
if [ "${1-}" = --new ] || [ "${1-}" = --restore ]; then
  set_line 'bootstrap-expect: {{len .Hosts}}'
  shift
fi
[ $# -gt 0 ] || usage 'HOST is missing'
for host; do
  case $host in
  -*) usage "$host is no host; an option must be the first argument" ;;
  '' | *[!A-Za-z0-9_.:-]*) usage "HOST is '$host': it must be one DNS name or IP address; set a user in ~/.ssh/config" ;;
  esac
done
rollcall secret fingerprint "$dir/secret" >/dev/null # a damaged file must not reach a node
files="settings='$(printf '%s\n' "$settings" | base64)' secret='$(base64 <"$dir/secret")'"

[ -z "$check" ] || for host; do remote "$check"; done
for host; do remote "$files $install_node"; done
echo 'waiting for the cluster'
for host; do remote "$await"; done
