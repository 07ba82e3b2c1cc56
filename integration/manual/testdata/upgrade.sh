# running_cluster: starts a cluster, and writes its settings. It runs the present version:
# the upgrade tests of the package integration start the earlier ones.
running_cluster() {
  cluster
  printf '%s\n' 'secret-file: secret' 'join: [127.0.0.1:7847, 127.0.0.2:7847, 127.0.0.3:7847]' >node.yaml
}
