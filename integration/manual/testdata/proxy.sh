# balancer: runs HAProxy with the file of the page on a fourth machine, which becomes rollcall.example.com.
balancer() {
  local hosts
  machine 4 && hosts=$(sed 's/ rollcall.example.com//; s/ n4$/& rollcall.example.com/' /etc/hosts) || return
  echo "$hosts" >/etc/hosts
  ssh n4 haproxy -D -p haproxy.pid -f "$PWD/haproxy.cfg"
}

# send_proxy: turns on the PROXY protocol, and waits until the previous process has ended.
send_proxy() {
  local previous
  previous=$(ssh n4 cat haproxy.pid) && sed -i '/default-server/s/$/ send-proxy/' haproxy.cfg || return
  ssh n4 haproxy -D -f "$PWD/haproxy.cfg" -st "$previous" && await test ! -e "/proc/$previous/fd/0"
}
