. "$REPOSITORY/integration/manual/testdata/terminals.sh"

# lose_log: leaves the directory of a stopped node without its log, and a backup from before.
lose_log() {
  node
  rollcall appconfig set shop.yaml <<<'pool: 10' && rollcall snapshot save backup-1 || return
  stop n1
  rm rollcall-data/raft/raft.db
}

# first_of_three: starts one member of a new cluster.
first_of_three() {
  rollcall secret new --file secret && member 1 --bootstrap-expect 3
}
