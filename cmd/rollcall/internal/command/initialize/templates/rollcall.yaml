# The settings of every node, written by `rollcall init`. `rollcall settings defaults` lists all settings.
cluster: {{yaml .Name}}
join: {{yaml .Gossip}}
secret-file: /etc/rollcall/secret
data-dir: /var/lib/rollcall
backup-dir: /var/backups/rollcall
# require: clients must use TLS. optional: they may also use plain text.
tls: {{.TLS}}
audit-log: /var/log/rollcall/audit.log
