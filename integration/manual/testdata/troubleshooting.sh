# changes_of_anna: an administrator changes a switch and a password.
changes_of_anna() {
  local user
  for user in anna bob; do rollcall user add $user --role admin --password-file - <<<plum-kettle-orbit || return; done
  rollcall login anna --password-file - <<<plum-kettle-orbit &&
    rollcall switch set pushCacheMillis 20000 &&
    rollcall user password bob --password-file - <<<fig-lantern-comet
}
