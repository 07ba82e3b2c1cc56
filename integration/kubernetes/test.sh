#!/usr/bin/env bash
# Starts a Kubernetes cluster of one machine, runs trials.sh in it, and removes it. The tools stay in bin/kubernetes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
lacks() { echo "make test-kubernetes needs $1" >&2; exit 1; }
[ "$(id -u)" = 0 ] || lacks root
unshare --net --mount --pid --cgroup --fork true || lacks 'namespaces, which a container gets with --privileged'
grep -q ' /sys/fs/cgroup/memory ' /proc/mounts || grep -Eq '^memory\s+0' /proc/cgroups || lacks 'the controllers of cgroup v1'
for tool in git go java mvn openssl python3; do command -v $tool >/dev/null || lacks $tool; done

tools=$PWD/bin/kubernetes
export PATH=$tools/bin:$PATH:/usr/sbin
if [ ! -x "$tools/bin/kubelet" ]; then
  command -v micromamba >/dev/null || lacks 'micromamba, to install Kubernetes from conda-forge'
  micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge \
    etcd coredns kubernetes-{server,node,client,helm}
fi
if ! hash containerd runc busybox nft 2>/dev/null || [ ! -x /usr/lib/cni/bridge ]; then
  command -v apt-get >/dev/null || lacks 'containerd, runc, the CNI plugins, a static busybox and nftables'
  apt-get -q update
  apt-get -q install -y --no-install-recommends containerd runc containernetworking-plugins busybox-static nftables
fi

last_release=ac904b98
if [ ! -x "$tools/$last_release/rollcall" ]; then
  mkdir -p "$tools/$last_release"
  git archive $last_release | tar -x -C "$tools/$last_release"
  (cd "$tools/$last_release" && CGO_ENABLED=0 go build -ldflags '-s -w -X main.version=0.7.0' ./cmd/rollcall)
fi
if [ ! -f "$tools/spring/classes/story/Pod.class" ]; then
  mkdir -p "$tools/spring"
  WORK=$tools/spring VERSION=$(tail -n 1 integration/clients/spring/versions) integration/clients/spring/install
fi
[ -d "$tools/spring/java" ] || jlink --add-modules java.se,jdk.unsupported,jdk.management --output "$tools/spring/java"
(cd integration && CGO_ENABLED=0 go build -o "$tools/pod" ./kubernetes/pod)

cluster=$(mktemp -d)
integration/kubernetes/up.sh "$cluster" >"$cluster/up.log" 2>&1 &
up=$!
remove() {
  kill -9 $up
  for _ in $(seq 30); do pgrep -f "^etcd --data-dir $cluster/" >/dev/null && sleep 1; done
  sleep 2
  find /sys/fs/cgroup -depth -type d -path '*/k8s.io*' -delete 2>/dev/null || true
  rm -rf "$cluster"
}
trap remove EXIT
until grep -qx ready "$cluster/up.log"; do
  kill -0 $up 2>/dev/null || { cat "$cluster/up.log"; exit 1; }
  sleep 1
done
"$cluster/in" env CLUSTER="$cluster" TOOLS="$tools" LAST_RELEASE="$tools/$last_release" integration/kubernetes/trials.sh
