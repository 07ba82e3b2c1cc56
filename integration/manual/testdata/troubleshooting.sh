# changes_of_anna: an administrator changes a switch and a password.
changes_of_anna() {
  local user
  for user in anna bob; do rollcall user add $user --role admin --password-file - <<<plum-kettle-orbit || return; done
  rollcall login anna --password-file - <<<plum-kettle-orbit &&
    rollcall switch set pushCacheMillis 20000 &&
    rollcall user password bob --password-file - <<<fig-lantern-comet
}

# expiring_instance: registers an instance that sends no heartbeats, and asks to be removed after 2 s.
expiring_instance() {
  rollcall instance register orders 127.0.0.8:8080 \
    --metadata preserved.heart.beat.interval=500,preserved.heart.beat.timeout=1000,preserved.ip.delete.timeout=2000
}

# short_life: registers, changes and deregisters an instance.
short_life() {
  rollcall instance register cart 127.0.0.4:8080 &&
    rollcall instance set cart 127.0.0.4:8080 --weight 5 &&
    rollcall instance deregister cart 127.0.0.4:8080
}

# two_versions: publishes a configuration twice.
two_versions() { rollcall appconfig set shop.yaml <<<'pool: 10' && rollcall appconfig set shop.yaml <<<'pool: 50'; }
