# A second node stands in for Nacos, whose routes it serves.

# empty_nacos: starts one at 127.0.0.2 that has only its administrator.
empty_nacos() {
  rm -rf nacos-data
  rollcall server --node nacos --bind 127.0.0.2 --data-dir nacos-data >>nacos.log 2>&1 &
  echo $! >nacos.pid
  ready 127.0.0.2
  printf blue-kettle-73 >password
  at_nacos user add nacos --role admin --password-file password
}

at_nacos() { rollcall "$@" --data-dir nacos-data; }

# nacos: starts one with the namespace shop.
nacos() {
  empty_nacos &&
    at_nacos namespace create shop --name Shop &&
    echo 'greeting: hello' | at_nacos appconfig set app.yaml -n shop &&
    at_nacos service set orders -n shop --create --kind ephemeral --protect-threshold 0.5 &&
    at_nacos instance register db 127.0.0.1:5432 -n shop --ephemeral=false --weight 2 --metadata '{"note":"a b&c=10%"}' &&
    at_nacos instance register db 127.0.0.1:5433 -n shop --ephemeral=false --cluster east &&
    at_nacos checks set db -n shop --type none &&
    at_nacos checks set db -n shop --type none --cluster east
}

# wrong_password_fails: checks the function login of the page.
wrong_password_fails() { mkdir wrong && (cd wrong && printf wrong >password && ! login "$OLD"); }

# import_users: does what `rollcall user import` does with a real Nacos.
import_users() { rollcall user add nacos --role admin --password-file password; }

# close: does step 9, and leaves a Nacos with an empty database.
close() {
  # Not stop_all: after a crash a node shows no lists for 5 s.
  local pid
  for pid in $(jobs -p | tac); do
    kill $(pgrep -P "$pid") "$pid"
    wait "$pid"
  done
  printf green-ladder-41 >checkout-password # unlike Nacos, a node takes no token as a password
  node --bind 127.0.0.1 && empty_nacos
}
