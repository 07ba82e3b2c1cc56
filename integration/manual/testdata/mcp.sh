# more_calls: waits for ten further calls, and fails if the caller has exited.
more_calls() {
  local want=$(($(wc -l <calls.log) + 10))
  until [ "$(wc -l <calls.log)" -ge $want ]; do kill -0 "$assistant" && sleep 0.05 || return; done
}

# interface: adds an address other than loopback, without which the Python SDK does not connect.
interface() { ip link add lan type bridge && ip address add 10.57.0.10/24 dev lan && ip link set lan up; }
