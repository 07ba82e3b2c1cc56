#!/usr/bin/env bash
# up.sh DIR: a real Kubernetes cluster of one machine, until this process gets SIGKILL. It needs root, and in PATH etcd, coredns and
# kubernetes-{server,node,client} of conda-forge, and Debian's containerd, runc, containernetworking-plugins, busybox-static and nftables.
# Everything runs in namespaces of its own: the network has no way out, cgroups nest below the caller's, and no setting of the kernel changes.
# Afterwards, remove the empty cgroups named k8s.io.
# DIR/in COMMAND runs a command inside, with KUBECONFIG set. DIR/image NAME ROOT USER ENTRYPOINT... imports a directory as an image.
set -euo pipefail
if [ -z "${KUBE_INSIDE:-}" ]; then
  mkdir -p "$1"
  KUBE_INSIDE=1 exec unshare --net --mount --uts --cgroup --pid --fork --mount-proc --kill-child bash "$0" "$(realpath "$1")"
fi
cd "$1"; D=$PWD
hostname node1
mount --make-rshared /
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for c in cpu cpuacct cpuset memory devices freezer blkio pids; do mkdir /sys/fs/cgroup/$c; mount -t cgroup -o $c cgroup /sys/fs/cgroup/$c; done
mkdir /sys/fs/cgroup/systemd; mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd
for d in /run /var/log /var/lib/cni; do mkdir -p $d; mount -t tmpfs tmpfs $d; done
# The kubelet writes these unless it reads the values that it wants.
for kv in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  [ -e "/proc/sys/${kv%=*}" ] || continue
  f=$(mktemp -p /run); echo "${kv#*=}" >"$f"; mount --bind "$f" "/proc/sys/${kv%=*}"
done
ip link set lo up
ip link add cni0 type bridge; ip addr add 10.244.0.1/24 dev cni0; ip link set cni0 up
ip link add keep type veth peer name keep1; ip link set keep master cni0 up; ip link set keep1 up
ip route add default dev cni0
sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1

echo 'admin,admin,1,system:masters' >tokens.csv
openssl genrsa -out sa.key 2048 2>/dev/null
mkdir -p pki # the nodes fetch the keys of service accounts by the name of the issuer
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes -keyout pki/apiserver.key -out pki/apiserver.crt \
  -addext subjectAltName=DNS:kubernetes.default.svc.cluster.local,IP:10.96.0.1,IP:10.244.0.1 2>/dev/null
: >resolv.conf
mkdir -p cni
cat >kubeconfig <<E
---
{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}], users: [{name: u, user: {token: admin}}],
 clusters: [{name: c, cluster: {server: "https://10.244.0.1:6443", insecure-skip-tls-verify: true}}]}
E
cat >cni/10.conflist <<E
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
E
cat >containerd.toml <<E
version = 2
root = "$D/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "local/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "$D/cni"
E
cat >kubelet.yaml <<E
---
{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, cgroupDriver: cgroupfs, cgroupsPerQOS: false, enforceNodeAllocatable: [],
 failSwapOn: false, oomScoreAdj: 0, resolvConf: $D/resolv.conf, clusterDNS: [10.244.0.1], clusterDomain: cluster.local, makeIPTablesUtilChains: false,
 imageGCHighThresholdPercent: 100, evictionHard: {memory.available: 1Mi}, containerRuntimeEndpoint: "unix:///run/containerd/containerd.sock",
 authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}, authorization: {mode: AlwaysAllow}}
E
printf '.:53 {\n bind 10.244.0.1\n kubernetes cluster.local in-addr.arpa {\n  kubeconfig %s\n }\n cache 30\n}\n' "$D/kubeconfig" >Corefile
cat >in <<E
#!/bin/sh
exec nsenter --target "\$(pgrep -o -f '^etcd --data-dir $D/etcd')" --net --mount --uts --pid --wd="\$PWD" env PATH='$PATH' KUBECONFIG=$D/kubeconfig "\$@"
E
cat >image <<'E'
#!/usr/bin/env python3
import hashlib, io, json, os, subprocess, sys, tarfile
name, root, user, *entry = sys.argv[1:]
layer, out = io.BytesIO(), io.BytesIO()
with tarfile.open(fileobj=layer, mode="w") as t:
    t.add(root, ".")
config = {"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer.getvalue()).hexdigest()]},
          "config": {"User": user, "Entrypoint": entry, "Env": ["PATH=/bin", *os.environ.get("IMAGE_ENV", "").split()], "Cmd": os.environ.get("IMAGE_CMD", "").split()}}
with tarfile.open(fileobj=out, mode="w") as t:
    for n, b in ("layer.tar", layer.getvalue()), ("config.json", json.dumps(config).encode()), \
            ("manifest.json", json.dumps([{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]).encode()):
        i = tarfile.TarInfo(n); i.size = len(b); t.addfile(i, io.BytesIO(b))
sys.exit(subprocess.run(["ctr", "-n", "k8s.io", "images", "import", "-"], input=out.getvalue()).returncode)
E
chmod +x in image
export KUBECONFIG=$D/kubeconfig
run() { "$@" >"$1.log" 2>&1 & }
wait_for() { for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return; sleep 1; done; echo "never succeeded: $*"; exit 1; }

run etcd --data-dir "$D/etcd" --unsafe-no-fsync
run containerd --config containerd.toml
run kube-apiserver --etcd-servers http://127.0.0.1:2379 --watch-cache=false --tls-cert-file pki/apiserver.crt --tls-private-key-file pki/apiserver.key \
  --token-auth-file tokens.csv --authorization-mode RBAC --advertise-address 10.244.0.1 \
  --service-cluster-ip-range 10.96.0.0/24 --service-account-key-file sa.key --service-account-signing-key-file sa.key \
  --service-account-issuer https://kubernetes.default.svc.cluster.local --kubelet-preferred-address-types InternalIP
wait_for ctr version
mkdir -p pause/bin; cp /bin/busybox pause/bin/; ./image local/pause:1 pause 65535 /bin/busybox sleep 2147483647
wait_for kubectl get --raw /readyz
run kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --root-ca-file pki/apiserver.crt --service-account-private-key-file sa.key
run kube-scheduler --kubeconfig kubeconfig --leader-elect=false
run kubelet --kubeconfig kubeconfig --config kubelet.yaml --root-dir "$D/kubelet" --cert-dir "$D/pki" --node-ip 10.244.0.1
run kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --conntrack-max-per-core 0 --oom-score-adj 0 --cluster-cidr 10.244.0.0/24
run coredns -conf Corefile
wait_for kubectl wait node/node1 --for condition=Ready --timeout 1s
for i in $(seq 12); do
  mkdir -p "volumes/$i"
  echo "---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: v$i}, spec: {capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce], local: {path: $D/volumes/$i},
 nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}}"
done | kubectl apply -f - >/dev/null
echo ready
wait
