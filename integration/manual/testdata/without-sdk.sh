# surroundings: starts a node and two instances of orders, and gives the page an /etc and a /var for its programs.
surroundings() {
  local port
  mkdir -p .root/etc/{nginx/conf.d,haproxy} .root/var/{log,lib}/nginx .root/bin && cp /etc/{passwd,group,hosts} .root/etc || return
  cp -R /etc/alternatives .root/etc || return
  # Only root exists in the user namespace.
  echo "user root; pid $PWD/nginx.pid; error_log $PWD/nginx.log; events {} http { include /etc/nginx/conf.d/*; }" >.root/etc/nginx/nginx.conf
  mount --bind .root/etc /etc && mount --bind .root/var /var || return
  # This does what `systemctl reload haproxy` does with Debian's unit.
  cat >.root/bin/systemctl <<EOF
#!/bin/sh
haproxy -c -q -f /etc/haproxy/haproxy.cfg && kill -USR2 "\$(cat $PWD/haproxy.pid)"
EOF
  chmod +x .root/bin/systemctl && PATH=$PWD/.root/bin:$PATH
  printf 'listen default\n  bind 127.0.0.1:8002\n' >/etc/haproxy/haproxy.cfg
  haproxy -W -D -q -p haproxy.pid -f /etc/haproxy/haproxy.cfg || return
  node --bind 127.0.0.1
  for port in 8081 8082; do
    application "orders-$port" -app orders -register "127.0.0.1:$port" -serve "127.0.0.1:$port"
  done
}

# shop: serves a health check with PHP; stop shop ends it.
shop() {
  mkdir shop && echo ok >shop/health.php || return
  php -S 127.0.0.1:8080 -t shop >shop.log 2>&1 &
  echo $! >shop.pid
  await curl -fsS http://127.0.0.1:8080/health.php
}
