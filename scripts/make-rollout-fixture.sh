#!/usr/bin/env bash
# Makes server/testdata/rollouts.tar.gz with a program: scripts/make-rollout-fixture.sh bin/rollcall
#
# It has the data directory of a standalone node after kill -9. Each configuration has the main content "old", and is named
# after what has become of the content "new". The node listens on 127.0.0.1, at PORT and 1,000 ports around it.
set -euo pipefail
[ $# = 1 ] || { echo "usage: $0 PROGRAM" >&2; exit 2; }
bin=$(realpath "$1")
out=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../server/testdata")/rollouts.tar.gz
port=${PORT:-25480}
unset "${!ROLLCALL_@}"
cd "$(mktemp -d)"
trap 'kill -9 $(jobs -p) 2>/dev/null; rm -r "$PWD"' EXIT
export ROLLCALL_DATA_DIR=$PWD/data ROLLCALL_SERVER=127.0.0.1:$port

env -u ROLLCALL_SERVER "$bin" server --node n1 --bind 127.0.0.1 --port "$port" 2>log &
node=$!
until "$bin" status --wait >/dev/null 2>&1; do sleep 0.2; done
for name in finished withdrawn running harmful; do
  "$bin" appconfig set $name <<<old
  "$bin" render --data-id $name $name --reload "grep -q old $name || [ $name = finished -o $name = running ]" >/dev/null 2>&1 &
done
sleep 5
"$bin" appconfig set finished --rollout --min-healthy 0s <<<new
"$bin" appconfig set withdrawn --rollout <<<new && exit 1
"$bin" appconfig gray set harmful --address 127.0.0.1 <<<new
sleep 5
"$bin" appconfig set running --rollout --wait=0 --description staged <<<new
kill -9 $node
tar -cSzf "$out" --exclude operator-token --exclude backups data
