# Settings of a Rollcall node. `rollcall settings defaults` prints all of them.
# A change takes effect at the next start of the node.

data-dir: /var/lib/rollcall

# HTTP and UDP use this port, and gRPC the port + 1000. Clients on other machines
# are refused until they have credentials: see `rollcall user add --help`.
#bind: 0.0.0.0
#port: 8848

# The node keeps the backups of seven days in the data directory. Another disk also protects them from its loss.
#backup-dir: /var/backups/rollcall

# Without these three settings the node is standalone. For a cluster, set them on
# every node before its first start, or let `rollcall init` write this file.
#bootstrap-expect: 3
#join: [node1:7847, node2:7847, node3:7847]
#secret-file: /etc/rollcall/secret

#log-level: info
#log-format: text
#audit-log: /var/log/rollcall/audit.log
