# two_sites: starts a node for each site, with one provider, and logs in at both.
two_sites() {
  local site
  printf blue-kettle-73 >password
  for site in 1:east 2:west; do
    rollcall server --node "${site#*:}" --bind "127.0.0.${site%:*}" --data-dir "${site#*:}" >>"${site#*:}.log" 2>&1 &
    ready "127.0.0.${site%:*}"
    rollcall user add anna --role admin --password-file password --data-dir "${site#*:}" &&
      rollcall login anna --password-file password --server "127.0.0.${site%:*}:8848" || return
  done
  provider orders 127.0.0.7 8080 --cluster east --server 127.0.0.1:8848 &&
    provider stock 127.0.0.8 8081 --cluster west --server 127.0.0.2:8848
}
