#!/usr/bin/env bash
# The trials of the chart and the hooks. test.sh runs this inside a cluster. RUN selects among those after the setup.
set -euo pipefail
export REGISTRY=registry.test
repository=$PWD
mkdir -p "$CLUSTER/work"
cd "$CLUSTER/work"
ln -sfn "$repository/deploy" deploy

fail() { echo "FAIL: $*" >&2; kubectl get pods -o wide >&2; exit 1; }

# await SECONDS COMMAND...: repeats the command until it succeeds.
await() {
  local until=$((SECONDS + $1))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < until)) || { "${@:2}" || fail "after $1 s: ${*:2}"; }
    sleep 1
  done
}

prints() { grep -Eq "$1" <<<"$("${@:2}" 2>&1)"; } # PATTERN COMMAND...
rollcall() { kubectl exec -i rollcall-0 -- /rollcall "$@"; }

# block PAGE HEADING [N]: prints a code block below a heading of the manual.
block() {
  awk -v heading="$2" -v n="${3:-1}" '
    /^#+ / && !code { below = substr($0, index($0, " ") + 1) == heading }
    /^```/ { code = !code; count += code && below; next }
    code && below && count == n' "$repository/docs/$1"
}

# manual HEADING [N]: runs a block of $page, by default docs/operate/kubernetes.md. The images are imported, so nothing is built or pushed.
manual() {
  local commands
  commands=$(block "${page:-operate/kubernetes.md}" "$@")
  [ -n "$commands" ] || fail "the manual has no block $*"
  bash -euo pipefail -c "make() { :; }; docker() { :; }; $commands"
}

# image NAME PROGRAM: imports an image that has one program, like that of the Dockerfile.
image() {
  rm -rf root && mkdir -p root/data && chown 65532 root/data && mkdir -m 1777 root/tmp
  cp "$2" "root/${2##*/}"
  IMAGE_ENV=ROLLCALL_DATA_DIR=/data "$CLUSTER/image" "$REGISTRY/$1" root 65532:65532 "/${2##*/}" >/dev/null
}

spring_image() {
  rm -rf root && mkdir -p root && mkdir -m 1777 root/tmp
  cp -r "$TOOLS"/spring/{java,lib,classes} root/
  find root/java -type f \( -name '*.so' -o -name java \) -exec ldd {} + 2>/dev/null |
    grep -oE '\s/(usr/)?lib\S+' | sort -u | xargs cp -L --parents -t root
  "$CLUSTER/image" "$REGISTRY/spring:1" root 65532 /java/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx128m \
    -Duser.home=/tmp -cp '/classes:/lib/*' story.Pod >/dev/null
}

# application NAME IMAGE REPLICAS VARIABLE VALUE: prints a Deployment that passes the restricted level.
application() {
  cat <<END
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1, labels: {rollcall/hooks: enabled}}
spec:
  replicas: $3
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      containers:
        - name: $1
          image: $REGISTRY/$2
          env: [{name: $4, value: $5}, {name: LOGIN_PASSWORD, value: "$token"}]
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
END
}

start_caller() { # NAME IMAGE SERVICE
  application "$1" "$2" 1 CALLS "$3" | kubectl apply -f -
  await 180 prints served kubectl logs "deployment/$1"
}

# The callers' failures since the last check.
failures() { kubectl logs -l 'app in (caller, spring-caller)' --tail=-1 --since-time="$checked" | grep 'failed: ' || true; }
forget_failures() { sleep 1; checked=$(date -u +%FT%TZ); }
require_calls() {
  [ -z "$(failures)" ] || fail "$(failures | wc -l) calls have failed: $(failures | head -n 5)"
  prints served kubectl logs deployment/caller --since=3s || fail 'the caller has stopped'
}

pods() { kubectl get pods -l "app=$1" -o name; }
has_pods() { [ "$(pods "$1" | wc -l)" = "$2" ]; }

# settle DEPLOYMENT PODS: waits until a rollout has ended, and its old pods are gone.
settle() {
  kubectl rollout status "deployment/$1" --timeout=10m >/dev/null
  await 200 has_pods "$1" "$2"
}

release() { kubectl set env deployment/checkout FLAW="$1" RELEASE="$RANDOM"; }

setup() {
  kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=restricted
  image rollcall:v1 "$LAST_RELEASE/rollcall"
  image rollcall:v2 "$repository/bin/rollcall"
  image pod:1 "$TOOLS/pod"
  ln -sfn "$LAST_RELEASE/deploy" deploy
  manual 'Run on Kubernetes'
  ln -sfn "$repository/deploy" deploy
  token=$(manual 'Connect clients')
  application checkout pod:1 3 SERVICE checkout | kubectl apply -f -
  await 60 prints '(healthy.*){3}' bash -c 'kubectl exec rollcall-0 -- /rollcall instance list checkout | tr -d "\n"'
  start_caller caller pod:1 checkout
  forget_failures
}

upgrade_from_the_last_release() {
  manual Upgrade
  block operate/kubernetes.md 'Add identity providers' >providers.yaml
  kubectl create secret generic rollcall-sso --from-literal=client-secret=unused
  await 120 rollcall status --wait
  helm upgrade rollcall deploy/helm/rollcall --reuse-values --values providers.yaml >/dev/null
  kubectl rollout status statefulset/rollcall
  await 120 rollcall status --wait
}

add_hooks() {
  require_calls
  page=use/deployments.md manual 'Deploy on Kubernetes' 1
  sed "s|your-[a-z]*|checkout|; s|rollcall:dev|$REGISTRY/rollcall:v2|" deploy/hooks/patch.yaml >patch.yaml
  page=use/deployments.md manual 'Deploy on Kubernetes' 2
  settle checkout 3
  sleep 15
  forget_failures # the old pods had no hook
}

good_release() { release ''; settle checkout 3; }
late_release() { release late; settle checkout 3; }

scale_down_and_eviction() {
  kubectl scale deployment/checkout --replicas=2
  settle checkout 2
  local pod
  pod=$(pods checkout | head -n 1 | cut -d/ -f2)
  kubectl create --raw "/api/v1/namespaces/default/pods/$pod/eviction" -f - >/dev/null \
    <<<"{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$pod\"}}"
  kubectl scale deployment/checkout --replicas=3
  settle checkout 3
}

# stalls FLAW PATTERN: deploys a bad release, and undoes it once its pod explains the failure.
stalls() {
  local before
  before=$(pods checkout)
  release "$1"
  await 150 prints "$2" kubectl describe pods -l app=checkout
  kubectl rollout undo deployment/checkout
  settle checkout 3
  [ "$(pods checkout)" = "$before" ] || fail 'an old pod was replaced'
}

broken_release() { stalls broken 'Message: +rollcall hook post-start: .*HTTP status 500'; }

crashing_release() {
  stalls crash 'Restart Count: +2'
  forget_failures # it has passed its check, so it has had calls
}

blackout_during_a_rollout() {
  release late
  sleep 10
  kubectl delete pods -l app.kubernetes.io/name=rollcall --timeout=90s
  settle checkout 3
  ! prints '[1-9]' kubectl get pods -l app=checkout -o 'jsonpath={..containerStatuses[*].restartCount}' || fail 'a pod was restarted'
}

five_nodes_and_back() {
  await 120 rollcall status --wait
  manual 'Change the number of nodes'
  await 120 prints 'failure of 2 more' rollcall status --wait
  helm upgrade rollcall deploy/helm/rollcall --reuse-values --set replicas=3 >/dev/null
  await 200 prints '^(rollcall-[0-2] ){3}$' bash -c 'kubectl exec rollcall-0 -- /rollcall node list -o name | tr "\n" " "'
  await 60 rollcall status --wait
}

# A pod without a free machine stands for a dead node.
rollout_beside_a_dead_node() {
  kubectl cordon node1
  kubectl delete pod rollcall-0
  kubectl rollout restart statefulset/rollcall
  sleep 45
  kubectl exec -i rollcall-1 -- /rollcall appconfig set quorum.txt <<<kept
  kubectl uncordon node1
  kubectl rollout status statefulset/rollcall --timeout=5m
  await 120 rollcall status --wait
}

init_container() {
  rollcall appconfig set shop.php <<<'<?php'
  kubectl create secret generic shop-rollcall --from-literal=token="$token"
  kubectl create namespace plain
  kubectl get secret shop-rollcall -o json | sed 's/"default"/"plain"/' | kubectl apply -f -
  { printf 'apiVersion: v1\nkind: Pod\nmetadata: {name: shop, namespace: plain}\n'
    block use/without-sdk.md 'Write a file in an init container' 2; } |
    sed "s|rollcall:dev|$REGISTRY/rollcall:v2|; s|shop:dev|local/pause:1|; s|rollcall:8848|rollcall.default:8848|" >shop.yaml
  await 30 kubectl apply -f shop.yaml # the namespace needs its service account first
  await 60 prints '<\?php' kubectl exec -n plain shop -c shop -- /bin/busybox cat /etc/shop/shop.php
}

dns_through_coredns() {
  await 120 rollcall status --wait
  helm upgrade rollcall deploy/helm/rollcall --reuse-values \
    --set 'dns.enabled=true,dns.namespaces={public},dns.clusterIP=10.96.0.53' >/dev/null
  kubectl rollout status statefulset/rollcall
  printf 'rollcall:5300 {\n forward . 10.96.0.53\n}\n' >Corefile
  coredns -conf Corefile >/dev/null &
  await 30 prints 'Address: 10\.244\.' busybox nslookup -type=a checkout.svc.rollcall 127.0.0.1:5300
  kill $!
}

spring_with_kustomize() {
  spring_image
  mkdir -p spring
  application orders spring:1 2 SERVICE orders >spring/orders.yaml
  cp -r "$repository/deploy/hooks" spring/
  echo "{resources: [orders.yaml], components: [hooks], images: [{name: rollcall, newName: $REGISTRY/rollcall, newTag: v2}]}" \
    >spring/kustomization.yaml
  kubectl apply -k spring
  settle orders 2
  rollcall checks set orders --type http --path /health
  start_caller spring-caller spring:1 orders
  require_calls
  local began=$SECONDS
  kubectl rollout restart deployment/orders
  settle orders 2
  echo "the rollout of two Spring pods took $((SECONDS - began)) s"
}

trial() {
  local began=$SECONDS
  "$1"
  require_calls
  echo "ok $1 ($((SECONDS - began)) s)"
}

setup
trial upgrade_from_the_last_release
trial add_hooks
for name in good_release late_release scale_down_and_eviction broken_release crashing_release blackout_during_a_rollout \
  five_nodes_and_back rollout_beside_a_dead_node init_container dns_through_coredns spring_with_kustomize; do
  if [[ $name =~ ${RUN:-.} ]]; then trial $name; fi
done
