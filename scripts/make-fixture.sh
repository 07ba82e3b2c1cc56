#!/usr/bin/env bash
# Makes the fixture of a data format with the program of the commit that writes it:
#
#   scripts/make-fixture.sh FORMAT COMMIT
#
# The result is in server/testdata/formats/FORMAT, where TestFormats finds it. data.tar.gz has
#
#   log/         a standalone node after kill -9, without a snapshot
#   backup       "snapshot save" of another node with the same content
#   snapshot/    that node after more writes and SIGTERM: a snapshot and the log
#   restored/    that node after "snapshot restore" of the backup, a write and SIGTERM
#   n1/ n2/ n3/  a cluster after SIGTERM, with the file cluster-secret if the program needs one
#   sdk-cache/   the disk cache of the Go SDK
#
# and expected.json has the answers that the program gave for each. All passwords, tokens and
# secrets in them are made for the fixture. Needs Linux, git, Go, curl and jq. The nodes listen
# on 127.0.0.1, within about 1,000 ports of PORT.
set -euo pipefail
[ $# = 2 ] || { echo "usage: $0 FORMAT COMMIT" >&2; exit 2; }
cd "$(dirname "${BASH_SOURCE[0]}")/.."
out=$PWD/server/testdata/formats/$1
commit=$(git rev-parse --short "$2^{commit}")
port=${PORT:-25480}
password=Qm4-vhtr-82Xw
unset "${!ROLLCALL_@}"

work=$(mktemp -d)
pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT
mkdir "$work"/{src,data,answers}
git archive "$commit" | tar -x -C "$work/src"

# has_approval: the program can require approval for a namespace.
proposals=$work/src/server/internal/config/proposal/record.go
has_approval() { [ -f "$proposals" ]; }

if has_approval; then # a proposal stores its expiry, and those of a fixture must last
  sed -i 's/^const lifetime = .*/const lifetime = 100 * 365 * 24 * time.Hour/' "$proposals"
  grep -q '^const lifetime = 100 ' "$proposals"
fi

mkdir "$work/src/fillcache"
cat >"$work/src/fillcache/main.go" <<'GO'
package main

import (
	"context"
	"log"
	"os"

	"rollcall/client"
	"rollcall/naming"
)

func main() {
	ctx, cfg := context.Background(), client.DefaultConfig()
	cfg.Servers, cfg.CacheDir = []string{os.Args[1]}, os.Args[2]
	c, err := client.New(ctx, cfg)
	check(err)
	for _, name := range os.Args[3:] {
		svc, i := naming.ServiceKey{Name: name}, naming.NewInstance("127.1.0.1", 1)
		i.Weight, i.Metadata = 3, map[string]string{"z": "ü"}
		check(c.Register(ctx, svc, i))
		listed := make(chan bool, 100)
		_, err := c.Subscribe(ctx, svc, naming.Filter{}, func(client.Change) {
			s, _ := c.Instances(ctx, svc, naming.Filter{})
			listed <- len(s.Instances) > 0
		})
		check(err)
		for !<-listed {
		}
	}
	select {} // the script ends it when the files are there
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
GO
(cd "$work/src" && "${GO:-go}" build -trimpath -o "$work/bin/" ./cmd/rollcall ./fillcache)
cd "$work/data"
bin=$work/bin/rollcall

# has COMMAND: the program has this command.
has() { grep -q "^  $1 " <<<"$("$bin" --help)"; }

# has_versions: the program has a record for each version of a configuration.
has_versions() { has appconfig && grep -q '^  rotate-key ' <<<"$("$bin" appconfig --help)"; }

# await COMMAND...: repeats the command until it succeeds.
await() {
  for _ in $(seq 300); do
    "$@" >/dev/null 2>&1 && return
    sleep 0.1
  done
  tail -n 20 "$work"/*.log >&2
  "$@"
}

# start FOLDER NAME PORT FLAG...
start() {
  local flags=("${@:4}")
  if has user; then flags+=(--auth observe); fi
  "$bin" server --data-dir "$1" --node "$2" --bind 127.0.0.1 --port "$3" "${flags[@]}" >>"$work/$2.log" 2>&1 &
  pids+=($!)
}

# use FOLDER PORT: waits for a node, and sends the next calls to it.
use() {
  folder=$1 server=127.0.0.1:$2
  await curl -fsS "http://$server/readyz"
}

# stop SIGNAL: ends all that was started.
stop() {
  kill "-$1" "${pids[@]}"
  wait "${pids[@]}" 2>/dev/null || true
  pids=()
}

# call METHOD PATH NAME=VALUE...
call() {
  local args=() p
  for p in "${@:3}"; do args+=(--data-urlencode "$p"); done
  curl -sS --fail-with-body -G -X "$1" "http://$server/nacos/v1/$2" "${args[@]}" >"$work/answer" ||
    { echo "$*: $(cat "$work/answer")" >&2; return 1; }
}

# own METHOD PATH JSON [TOKEN]
own() {
  curl -sS --fail-with-body -X "$1" -H 'Content-Type: application/json' ${4:+-H "Authorization: Bearer $4"} -d "$3" "http://$server/rollcall/v1/$2" >"$work/answer" ||
    { echo "$*: $(cat "$work/answer")" >&2; return 1; }
}

cli() { ROLLCALL_SERVER=$server ROLLCALL_DATA_DIR=$folder "$bin" "$@"; }

instance() { call "$1" ns/instance ephemeral=false "serviceName=$2" "ip=$3" "port=$4" "${@:5}"; }

# fill writes each kind of data, and deletes some of each kind again.
fill() {
  await call PUT ns/operator/switches entry=check value=false # probes would change the answers
  call PUT ns/operator/switches entry=pushCacheMillis value=12345
  call PUT ns/operator/switches entry=clientBeatInterval value=600 # also the wait after kill -9
  call PUT ns/operator/switches entry=pushVersion value=go:1.2.3
  call POST console/namespaces customNamespaceId=shop namespaceName=Shop 'namespaceDesc=the shop'
  call POST console/namespaces customNamespaceId=gone namespaceName=Gone namespaceDesc=
  call DELETE console/namespaces namespaceId=gone

  for n in 1 2 3 4; do
    instance POST db 127.1.0.$n 5432 weight=$n "metadata={\"zone\":\"z$n\",\"note\":\"ü \\\"q\\\" <a>\"}"
  done
  call PUT ns/service serviceName=db protectThreshold=0.4 'metadata={"owner":"shop"}' \
    'selector={"type":"label","expression":"CONSUMER.label.zone = PROVIDER.label.zone"}'
  call PUT ns/cluster serviceName=db clusterName=DEFAULT checkPort=81 useInstancePort4Check=false \
    'healthChecker={"type":"NONE"}' 'metadata={"c":"d"}'
  instance PUT db 127.1.0.2 5432 weight=7 enabled=false 'metadata={"over":"ride"}'
  call PUT ns/health/instance serviceName=db ip=127.1.0.3 port=5432 healthy=false
  instance PUT db 127.1.0.4 5432 weight=9
  instance DELETE db 127.1.0.4 5432

  instance POST G1@@cache 127.1.1.1 6379 namespaceId=shop clusterName=east
  instance POST G1@@cache 127.1.1.2 3306 namespaceId=shop clusterName=west
  call PUT ns/cluster namespaceId=shop serviceName=G1@@cache clusterName=east checkPort=80 useInstancePort4Check=true \
    'healthChecker={"type":"HTTP","path":"/up","headers":"a:b","expectedResponseCode":204}'
  call PUT ns/cluster namespaceId=shop serviceName=G1@@cache clusterName=west checkPort=80 useInstancePort4Check=true \
    'healthChecker={"type":"MYSQL","user":"probe","cmd":"select 1"}'

  call POST ns/service serviceName=empty protectThreshold=0.2 'metadata={"a":"b"}'
  call POST ns/service serviceName=gone protectThreshold=0.1
  call PUT ns/cluster serviceName=gone clusterName=DEFAULT checkPort=80 useInstancePort4Check=true 'healthChecker={"type":"TCP"}'
  call DELETE ns/service serviceName=gone

  if has appconfig; then
    await call POST cs/configs dataId=app.yaml group=DEFAULT_GROUP 'content=greeting: hello'
    call POST cs/configs dataId=app.yaml group=DEFAULT_GROUP type=yaml 'content=greeting: welcome'
    call POST cs/configs tenant=shop dataId=shop.json group=G1 'content={"ü":1}'
    call POST cs/configs dataId=gone group=DEFAULT_GROUP content=old
    call DELETE cs/configs dataId=gone group=DEFAULT_GROUP
  fi
  if has_versions; then
    own PATCH 'config?dataId=notes.yaml' '{"content":"a: 1","note":"the first ü","description":"main","tags":"a,b"}'
    own PATCH 'config?dataId=notes.yaml' '{"content":"a: [","note":"broken","force":true}'
    own POST 'config/restore?dataId=notes.yaml' '{"number":1,"note":"back"}'
    cli appconfig rotate-key >/dev/null
    call POST cs/configs dataId=notes.yaml group=DEFAULT_GROUP tag=canary 'content=a: 2'
    own PUT 'appconfig/syntax?namespace=shop' '{"mode":"refuse"}'
  fi
  token='' admin=''
  if has user; then
    cli user add admin --role admin --force --password-file - <<<"$password" >/dev/null
    cli role allow shop rw 'shop:*:*' >/dev/null
    token=$(cli token add checkout --role shop 2>/dev/null)
  fi
  if has_approval; then fill_approval; fi
}

# propose JSON: proposes a change of pool.yaml, and prints the ID.
propose() { own PATCH 'config?namespace=prod&dataId=pool.yaml' "$1" "$token" && jq -er .proposal "$work/answer"; }

# fill_approval writes a namespace with approval and a proposal in each state, and one whose approval is off again.
fill_approval() {
  admin=$(cli token add lead --role admin 2>/dev/null)
  cli role allow shop rw 'prod:*:*' >/dev/null
  own POST 'namespaces?namespace=prod' '{}' "$admin"
  own PATCH 'config?namespace=prod&dataId=pool.yaml' '{"content":"size: 1"}' "$token"
  own PATCH 'namespaces?namespace=prod' '{"approvers":"ROLE_ADMIN","approvalExcept":"SENTINEL_GROUP"}' "$admin"
  own PATCH 'namespaces?namespace=shop' '{"approvers":"ROLE_ADMIN"}' "$admin"
  own PATCH 'namespaces?namespace=shop' '{"approvers":""}' "$admin"
  own POST "proposal/approve?id=$(propose '{"content":"size: 2","propose":true,"note":"larger"}')" '{}' "$admin"
  own POST "proposal/reject?id=$(propose '{"content":"size: 0","propose":true,"note":"none"}')" '{"reason":"no"}' "$admin"
  proposal=$(propose '{"content":"size: 3 # ü","propose":true,"note":"still larger"}')
}

# record PART: notes the answers of the node.
record() {
  local path status paths=(
    console/namespaces
    ns/operator/switches
    'ns/service/list?pageNo=1&pageSize=100'
    'ns/service?serviceName='{db,empty,G1@@cache\&namespaceId=shop}
    'ns/catalog/service?serviceName='{db,G1@@cache\&namespaceId=shop}
    'ns/catalog/instances?pageNo=1&pageSize=100&serviceName='{db\&clusterName=DEFAULT,G1@@cache\&namespaceId=shop\&clusterName={east,west}}
  )
  if has appconfig; then
    paths+=('cs/configs?dataId='{{app.yaml,gone}\&group=DEFAULT_GROUP,shop.json\&group=G1\&tenant=shop})
  fi
  if has user; then
    paths+=('auth/'{roles,permissions}'?search=accurate&pageNo=1&pageSize=100')
  fi
  paths=("${paths[@]/#//nacos/v1/}")
  if has_versions; then
    paths+=(
      '/nacos/v1/cs/configs?dataId=notes.yaml&group=DEFAULT_GROUP'{,\&tag=canary}
      '/rollcall/v1/config?dataId=notes.yaml'{,\&number=2}
      '/rollcall/v1/config/history?dataId='{notes.yaml,gone}
      '/rollcall/v1/appconfig/syntax?namespace=shop'
    )
  fi
  if has_approval; then
    paths+=(
      '/rollcall/v1/config/history?namespace=prod&dataId=pool.yaml'
      '/rollcall/v1/proposals?namespace=prod'
      "/rollcall/v1/proposal?id=$proposal&contents=true"
    )
  fi
  if has audit; then
    paths+=("/rollcall/v1/audit?size=4&until=$(date -u +%FT%T.%3NZ)") # a later restore adds a line
  fi
  for path in "${paths[@]}"; do
    status=$(curl -sS -o "$work/answer" -w '%{http_code}' ${admin:+-H "Authorization: Bearer $admin"} "http://$server$path")
    jq -Rs --arg path "$path" --argjson status "$status" \
      '. as $text | {($path): ({$status} + if $status == 200 then {body: (try fromjson catch $text)} else {} end)}' "$work/answer"
  done | jq -s --arg part "$1" --arg token "$token" '{($part): {$token, answers: add}}' >"$work/answers/$1"
}

# applied: the node has applied the last write of the cluster.
applied() { call GET ns/service serviceName=last; }

cached() { [ "$(grep -rlF 127.1.0.1 sdk-cache | grep -vc '/\.\|\.tmp$')" = 4 ]; }

start "$work/sdk" n1 "$port"
use "$work/sdk" "$port"
"$work/bin/fillcache" "$server" sdk-cache db .. ../../x a%41+b &
pids+=($!)
await cached
stop KILL

start log n1 "$port"
use log "$port"
fill
record log
stop KILL

start restored n1 "$port"
use restored "$port"
fill
record backup
await cli snapshot save backup
instance POST db 127.1.0.5 5432
instance PUT db 127.1.0.1 5432 weight=0
call DELETE ns/service serviceName=empty
call POST ns/service serviceName=empty protectThreshold=0.3
record snapshot
stop TERM
cp -a --sparse=always restored snapshot

start restored n1 "$port"
use restored "$port"
await cli snapshot restore backup --yes
instance POST after-restore 127.1.3.1 1
record restored
stop TERM

flags=(--bootstrap-expect 3 --join "127.0.0.1:$((port - 1001)),127.0.0.1:$((port - 991)),127.0.0.1:$((port - 981))")
if has secret; then
  (umask 077 && "$bin" secret new >cluster-secret)
  flags+=(--secret-file cluster-secret)
fi
for n in 1 2 3; do start n$n n$n $((port + 10 * (n - 1))) "${flags[@]}"; done
for n in 3 2 1; do use n$n $((port + 10 * (n - 1))); done
fill
instance POST last 127.1.4.1 1
record cluster
for n in 2 3; do
  use n$n $((port + 10 * (n - 1)))
  await applied
done
stop TERM

rm -f ./*/operator-token
host=$(hostname) # a shorter name than four letters also occurs in random bytes
if grep -rlaF -e "$work" -e "$HOME/" . || { [ ${#host} -ge 4 ] && grep -rlawF "$host" .; }; then
  echo 'these files contain a path or the name of this machine' >&2
  exit 1
fi
mkdir -p "$out"
tar --sparse --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -c -- * | gzip -9n >"$out/data.tar.gz"
# One answer in each line.
jq -s --arg commit "$commit" --arg password "$password" \
  '{$commit, $password, parts: (add | .[].answers[] |= "@" + (tojson | @base64))}' "$work"/answers/* |
  jq -Rr 'sub("\"@(?<answer>[^\"]+)\""; .answer | @base64d)' >"$out/expected.json"
ls -l "$out"
