#!/usr/bin/env bash
# Copies persistent instances, the settings of services and their health checks between Nacos and
# Rollcall, in either direction. It needs curl and jq. See docs/start/migration.md.
set -euo pipefail
shopt -s inherit_errexit

if [[ $# != 3 || ! $1 =~ ^(export|import|verify)$ || ! ${API:=v1} =~ ^v[13]$ ]]; then
  cat >&2 <<END
usage: services.sh export URL NAMESPACE >FILE
       services.sh import URL NAMESPACE <FILE
       services.sh verify URL NAMESPACE <FILE
URL ends with the context path, as in http://127.0.0.1:8848/nacos. TOKEN has the token of a login there.
API is v1, or v3 for Nacos 3. Rollcall serves both.
END
  exit 2
fi
url=${2%/} namespace=$3 service=

if [ "$API" = v3 ]; then
  write=v3/admin/ns create=v3/admin/ns/service
  services=v3/admin/ns/service/list detail=v3/admin/ns/service instances=v3/admin/ns/instance/list
else
  write=v1/ns create=v2/ns/service # v1 cannot create an ephemeral service
  services=v1/ns/catalog/services detail=v1/ns/catalog/service instances=v1/ns/catalog/instances
fi

# Functions of jq for a service as the file has it.
# shellcheck disable=SC2016
defs='
def default_settings: {protectThreshold: 0, metadata: {}, selector: {type: "none"}};
def default_cluster: {healthChecker: {type: "TCP"}, metadata: {}, checkPort: 80, useInstancePort4Check: true};
def configured: .clusters != [] or (.settings | del(.ephemeral)) != default_settings;
def has_data: configured or .instances != [];
def parts: [{name: "settings", path: "service", fields: .settings},
  (.clusters[] | {name: "cluster \(.clusterName)", path: "cluster", fields: .}),
  (.instances[] | {name: "instance \(.ip):\(.port) in \(.clusterName)", path: "instance", fields: .})] | INDEX(.name);
# In a check, ****** at the server stands for any text.
def same_text($shown): . == $shown or (type == "string" and ($shown | type == "string" and contains("******")) and
  test("^" + ($shown | split("******") | map(gsub("(?<c>[^\\w])"; "\\\(.c)")) | join(".*")) + "$"));
# differences lists the parts of the file that $server lacks or has otherwise, with texts that show no secrets.
def differences($server): (if has_data then [] else ["ephemeral"] end) as $ignored | ($server | parts) as $have |
  (.clusters = (.clusters + [$server.clusters[] | {clusterName} + default_cluster] | unique_by(.clusterName))) | parts[] |
  .fields as $want | $have[.name].fields as $got | .healthy = ($want.healthy != null and $want.healthy != $got.healthy) |
  .texts = if $got == null then ["not shown by the server"] else [
    (($want | keys - $ignored - ["healthChecker"])[] | select($want[.] != $got[.]) |
      "\(.): \($want[.] | tojson) in the file, \($got[.] | tojson) at the server"),
    (($want.healthChecker + $got.healthChecker // {} | keys[]) as $key |
      select($want.healthChecker[$key] // "" | same_text($got.healthChecker[$key] // "") | not) |
      "\($key) of the check: differs")] end | select(.texts != []);
'

fail() {
  echo "$1" >&2
  exit 1
}

# call METHOD PATH [KEY=VALUE...] prints the answer about $service, or fails with the reason.
call() {
  local form=(--data-urlencode "namespaceId=$namespace") pair answer
  case $service:$2 in
  :*) ;;
  *:v1/*) form+=(--data-urlencode "serviceName=$service") ;;
  *) form+=(--data-urlencode "groupName=${service%%@@*}" --data-urlencode "serviceName=${service#*@@}") ;;
  esac
  for pair in "${@:3}"; do form+=(--data-urlencode "$pair"); done
  [ "$1" != GET ] || form+=(--get -d 'pageNo=1&pageSize=1000000')
  [ -z "${TOKEN-}" ] || form+=(-H "Authorization: Bearer $TOKEN")
  if ! answer=$(curl -sS --fail-with-body --max-time 60 -X "$1" "${form[@]}" "$url/$2" 2>&1); then
    echo "$1 $url/$2 $service: $answer" >&2
    return 1
  fi
  printf '%s\n' "$answer"
}

# send METHOD PATH JSON sends the fields of an object as a form.
send() {
  local pairs
  mapfile -d '' pairs < <(jq -j 'to_entries[] | "\(.key)=\(.value)\u0000"' <<<"$3")
  call "$1" "$2" "${pairs[@]}" >/dev/null
}

# each COMMAND... runs the command for each line of its input, which becomes its last argument.
each() {
  local item
  while IFS= read -r item; do "$@" "$item" || return; done
}

list_services() {
  call GET $services | jq -r '(.data.pageItems // .serviceList) as $list |
    if ($list | length) != (.data.totalCount // .count) then error("the list of services is incomplete") else . end |
    $list | map("\(.groupName)@@\(.name)") | sort[]'
}

# read_service NAME prints a service as the file has it, and in "disabled" what the file cannot hold.
read_service() {
  local service=$1 settings hosts kind
  settings=$(call GET $detail | jq -c '(.data // .service) + {clusters: [(.data.clusterMap // .clusters // [])[] | {
    clusterName: (.clusterName // .name), healthChecker, metadata: (.metadata // {}),
    checkPort: (.healthyCheckPort // .defaultCheckPort),
    useInstancePort4Check: ([.useInstancePortForCheck, .useIPPort4Check, .useIpPort4Check] | any)}]}') || return
  hosts=$(jq -r '"clusterName=" + .clusters[].clusterName' <<<"$settings" | each call GET $instances | jq -c '(.data // .list)[]') || return
  # Only v2 and v3 name the kind of an empty service, and v2 of Nacos fails for an ephemeral one.
  kind=$(jq -s '.[0].ephemeral' <<<"$hosts")
  [ "$kind" != null ] || kind=$(call GET $create 2>/dev/null | jq .data.ephemeral) || kind=true
  jq -cs --arg service "$service" --argjson ephemeral "$kind" '.[0] as $s | {
    service: $service,
    settings: {$ephemeral, protectThreshold: ($s.protectThreshold + 0), metadata: ($s.metadata // {}),
      selector: ($s.selector // {type: "none"} | {type, expression} | del(.[] | nulls))},
    clusters: [$s.clusters[] | select(.healthChecker != {type: "TCP"} or .metadata != {} or (.useInstancePort4Check | not))] | sort_by(.clusterName),
    instances: [.[1:][] | select(.ephemeral | not) | . as $host | {ip, port, clusterName, weight: (.weight + 0), enabled, metadata, ephemeral} +
      if any($s.clusters[]; .clusterName == $host.clusterName and .healthChecker.type == "NONE") then {healthy} else {} end] | sort_by(.ip, .port),
    disabled: [.[1:][] | select(.ephemeral and (.enabled | not)) | "\(.ip):\(.port)"]}' <<<"$settings$hosts"
}

# write_service LINE writes the checks before the instances, so that no default check judges those.
write_service() {
  local service settings
  service=$(jq -r .service <<<"$1")
  known+=$'\n'$service
  # Stored settings turn the protection on, even with the threshold 0.
  settings=$(jq -c "$defs select(configured).settings" <<<"$1")
  [ -z "$settings" ] || send POST $create "$settings" 2>/dev/null || send PUT $write/service "$settings" || return
  jq -c '.clusters[]' <<<"$1" | each send PUT $write/cluster || return
  jq -c '.instances[]' <<<"$1" | each send POST $write/instance
}

# compare LINE TRIES reads $service into $server until it equals the line, and leaves the rest in $differences.
# Nacos shows a write up to a second late.
compare() {
  local try
  for ((try = 1; try <= $2; try++)); do
    ((try == 1)) || sleep 0.7
    if grep -qxF -- "$service" <<<"$known"; then
      server=$(read_service "$service") || exit
    else
      server=$(jq -n "$defs {settings: default_settings, clusters: [], instances: []}")
    fi
    differences=$(jq -cs "$defs"'.[1] as $server | .[0] | differences($server)' <<<"$1$server") || exit
    [ -n "$differences" ] || break
  done
}

# correct DIFFERENCE resets settings, or replaces an override, which outlasts a registration.
correct() {
  local fields
  fields=$(jq -c .fields <<<"$1")
  send PUT "$write/$(jq -r .path <<<"$1")" "$fields" || return
  [ "$(jq .healthy <<<"$1")" = false ] || send PUT $write/health/instance "$fields"
}

# check_service COMMAND LINE names the differences, after import has tried to remove them.
check_service() {
  local service server differences corrected=false
  service=$(jq -r .service <<<"$2")
  if [ "$1" = verify ]; then compare "$2" 1; else compare "$2" 3; fi
  if [[ $1 = import && $differences ]]; then
    each correct <<<"$differences" || exit
    corrected=true
    compare "$2" 4
  fi
  jq -rs "$defs"'(.[0].service) as $name | (.[1] | parts | keys) - (.[0] | parts | keys) | .[] |
    select(startswith("instance")) | "note: \($name), \(.) is only at the server"' <<<"$2$server" >&2
  if [ -n "$differences" ]; then
    jq -r --arg service "$service" '"\($service), \(.name), \(.texts[])"' <<<"$differences" >&2
    unequal=$((unequal + 1))
  elif [ "$1" = import ]; then
    jq -r "$defs select(has_data or $corrected)"' | "copied \(.service), persistent instances: \(.instances | length)"' <<<"$2"
  fi
}

if [ "$1" = export ]; then
  known=$(list_services)
  [ -n "$known" ] || fail "namespace $namespace has no service at $url: check its id, or leave it out"
  lines=$(each read_service <<<"$known")
  jq -Ss 'map(del(.disabled))' <<<"$lines"
  jq -rs '(.[] | "not exported: \(.service) \(.disabled[]) is ephemeral and disabled"),
    "exported services: \(length), persistent instances: \(map(.instances[]) | length)"' <<<"$lines" >&2
  exit
fi

lines=$(jq -ces '.[][] | if .service and .settings and .clusters and .instances then . else error("a service lacks a part") end') &&
  [ -n "$lines" ] || fail "the file is empty, cut or not from this script: run export again"
masked=$(jq -r '.service as $name | .clusters[] | select(.healthChecker | tojson | contains("******")) |
  "\($name), cluster \(.clusterName)"' <<<"$lines")
[ -z "$masked" ] || fail "these checks have ****** for a secret; write the real values into the file:"$'\n'"$masked"
known=$(list_services) unequal=0
if [ "$1" = import ]; then each write_service < <(jq -c "$defs select(has_data)" <<<"$lines"); fi
each check_service "$1" <<<"$lines"
((unequal == 0)) || fail "services that differ from the file: $unequal; see docs/start/migration.md for what a server cannot take"
echo "services that equal the file: $(wc -l <<<"$lines")"
