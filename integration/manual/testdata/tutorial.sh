# prepare: provides the built application, and keeps the JVMs small and their files in the page's directory.
prepare() {
  export JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx128m -Duser.home=$HOME"
  ln -s "$REPOSITORY/examples" . && echo '127.0.0.1 localhost n1' >hosts && mount --bind hosts /etc/hosts
}

both_listen() { [ "$(rollcall appconfig listeners greeter.yaml | grep -cw current)" = 2 ]; }

# more_calls: waits for ten further calls.
more_calls() { await awk "END { exit NR < $(wc -l <calls.log) + 10 }" calls.log; }
