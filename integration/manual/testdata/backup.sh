# fill: gives the node a configuration, a user, and the keys that their use makes.
fill() {
  rollcall appconfig set shop.yaml <<<'pool: 10' &&
    rollcall user add anna --role admin --password-file - <<<plum-kettle-orbit &&
    rollcall ca && rollcall login anna --password-file - <<<plum-kettle-orbit && rollcall logout
}

# lose_majority: replaces the node by a cluster with its data, and destroys n2 and n3.
lose_majority() {
  stop n1
  rm -r rollcall-data
  cluster && rollcall snapshot restore backup-1 --secret-file old-secret --wait || return
  stop n2 KILL
  stop n3 KILL
  rm -r data-2 data-3
}

# new_cluster: starts n1 to n3, which wait for a restore.
new_cluster() {
  local n
  for n in 1 2 3; do member $n --bootstrap-expect 3 --await-restore; done
  ready 127.0.0.{1,2,3}
}
