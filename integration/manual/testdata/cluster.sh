# start_over: replaces the cluster with three empty machines, and continues in an empty home directory.
start_over() {
  crash n5 && machine 1 && machine 2 && machine 3 || return
  cd "$(mktemp -d -p "$HOME")" && HOME=$PWD
}
