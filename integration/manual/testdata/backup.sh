# fill: publishes a configuration, and has n1 renew its backup of the day.
fill() {
  rollcall appconfig set shop.yaml <<<'pool: 10' || return
  until await saved && is_current; do ssh -n n1 'rm -f /var/backups/rollcall/*'; done
}

is_current() {
  ssh -n n1 'cd /var/backups/rollcall && cat "$(ls -t | head -1)"' |
    rollcall snapshot restore - --dry-run -o json | jq -e '.differences | length == 0'
}

saved() { ssh -n n1 'ls /var/backups/rollcall/*.snapshot'; }
