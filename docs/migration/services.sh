#!/usr/bin/env bash
# Copies persistent instances, the settings of services and their health checks between Nacos and
# Rollcall, in either direction. It needs curl and jq. See docs/migration.md.
set -euo pipefail
shopt -s inherit_errexit

if [[ $# != 3 || ! $1 =~ ^(export|import)$ || ! ${API:=v1} =~ ^v[13]$ ]]; then
  cat >&2 <<END
usage: services.sh export URL NAMESPACE >FILE
       services.sh import URL NAMESPACE <FILE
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

# A filter of jq: does a line have more than instances?
configured='(.clusters != [] or (.settings | .protectThreshold > 0 or .metadata != {} or .selector.type != "none"))'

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

# export_service prints one line for $service, unless its clients bring along all that it has.
export_service() {
  local settings cluster hosts kind
  settings=$(call GET $detail | jq -c '(.data // .service) + {clusters: [(.data.clusterMap // .clusters // [])[] | {
    clusterName: (.clusterName // .name), healthChecker, metadata: (.metadata // {}),
    checkPort: (.healthyCheckPort // .defaultCheckPort),
    useInstancePort4Check: ([.useInstancePortForCheck, .useIPPort4Check, .useIpPort4Check] | any)}]}')
  hosts=$(jq -r '.clusters[].clusterName' <<<"$settings" | while IFS= read -r cluster; do
    call GET $instances "clusterName=$cluster" | jq -c '(.data // .list)[]'
  done)
  jq -r --arg service "$service" 'select(.ephemeral and (.enabled | not)) |
    "not exported: \($service) \(.ip):\(.port) is ephemeral and disabled"' <<<"$hosts" >&2
  # Only v2 and v3 name the kind of an empty service, and v2 of Nacos fails for an ephemeral one.
  kind=$(jq -s '.[0].ephemeral' <<<"$hosts")
  [ "$kind" != null ] || kind=$(call GET $create 2>/dev/null | jq .data.ephemeral) || kind=true
  jq -cSs --arg service "$service" --argjson ephemeral "$kind" '.[0] as $s | {
    service: $service,
    settings: {$ephemeral, protectThreshold: ($s.protectThreshold + 0), metadata: ($s.metadata // {}),
      selector: ($s.selector // {type: "none"} | {type, expression} | del(.[] | nulls))},
    clusters: [$s.clusters[] | select(.healthChecker != {type: "TCP"} or .metadata != {} or (.useInstancePort4Check | not))] | sort_by(.clusterName),
    instances: [.[1:][] | select(.ephemeral | not) | . as $host | {ip, port, clusterName, weight: (.weight + 0), enabled, metadata, ephemeral} +
      if any($s.clusters[]; .clusterName == $host.clusterName and .healthChecker.type == "NONE") then {healthy} else {} end] | sort_by(.ip, .port)
  } | select(.instances != [] or '"$configured)" <<<"$settings$hosts"
}

# import_service LINE writes the checks before the instances, so that no default check judges those.
import_service() {
  local settings item
  # Stored settings turn the protection on, even with the threshold 0.
  settings=$(jq -c "select($configured).settings" <<<"$1")
  [ -z "$settings" ] || send POST $create "$settings" 2>/dev/null || send PUT $write/service "$settings"
  jq -c '.clusters[]' <<<"$1" | while IFS= read -r item; do send PUT $write/cluster "$item"; done
  jq -c '.instances[]' <<<"$1" | while IFS= read -r item; do send POST $write/instance "$item"; done
  jq -r '"copied \(.service), persistent instances: \(.instances | length)"' <<<"$1"
}

if [ "$1" = export ]; then
  call GET $services | jq -r '(.data.pageItems // .serviceList) as $list |
    if ($list | length) != (.data.totalCount // .count) then error("the list of services is incomplete") else . end |
    $list | map("\(.groupName)@@\(.name)") | sort[]' | while IFS= read -r service; do export_service; done
else
  jq -c . | while IFS= read -r line; do
    service=$(jq -r .service <<<"$line")
    import_service "$line"
  done
fi
