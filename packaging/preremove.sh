#!/bin/sh
# Stops the node, the links and the renderers on a removal, for which dpkg passes "remove" and rpm 0. An upgrade leaves them running.
set -e

case $1 in
remove | 0)
  if [ -d /run/systemd/system ]; then
    systemctl stop rollcall.service 'rollcall-link@*.service' 'rollcall-render@*.service'
  fi
  systemctl --quiet --no-reload disable rollcall.service rollcall-link@.service rollcall-render@.service 2>/dev/null || true
  ;;
esac
