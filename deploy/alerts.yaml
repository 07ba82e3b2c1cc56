# Alert rules for Prometheus; docs/operate/monitoring.md explains them.
# Each cluster needs a job of its own whose name begins with "rollcall". The Helm chart
# replaces the job matcher, so every selector must spell it in the same way. It also replaces the
# number of voters in RollcallTargetsMissing with its replicas.
groups:
  - name: rollcall
    rules:
      - alert: RollcallNodeDown
        expr: up{job=~"rollcall.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Run `rollcall status`. If the node is up, check the token of Prometheus. See docs/operate/monitoring.md#rollcallnodedown."
      - alert: RollcallAllNodesDown
        expr: max by (job) (up{job=~"rollcall.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any node of {{ $labels.job }}."
          description: "Run `rollcall status`. If the nodes are up, check the token of Prometheus. See docs/operate/monitoring.md#rollcallallnodesdown."
      - alert: RollcallTargetsMissing
        expr: count by (job) (up{job=~"rollcall.*"}) < max by (job) (rollcall_raft_voters{job=~"rollcall.*"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has fewer targets than {{ $labels.job }} has nodes."
          description: "Run `rollcall status`, and check the service discovery of Prometheus. See docs/operate/monitoring.md#rollcalltargetsmissing."
      - alert: RollcallNoTargets
        # absent alone would miss a cluster while another one has targets.
        expr: >-
          (max by (job) (max_over_time(up{job=~"rollcall.*"}[1d])) unless on (job) up{job=~"rollcall.*"})
          or on () absent(up{job=~"rollcall.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus has no target for {{ or $labels.job "Rollcall" }}.'
          description: "Run `rollcall status`, and check the service discovery of Prometheus. See docs/operate/monitoring.md#rollcallnotargets."
      - alert: RollcallNoLeader
        expr: max by (job) (rollcall_raft_has_leader{job=~"rollcall.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader, so persistent writes fail."
          description: "Run `rollcall status`, and start or reconnect a majority of the nodes. See docs/operate/monitoring.md#rollcallnoleader."
      - alert: RollcallNodeWithoutLeader
        expr: rollcall_raft_has_leader{job=~"rollcall.*"} == 0 and on (job) rollcall_raft_leader{job=~"rollcall.*"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no contact with the leader and serves its last state."
          description: "Run `rollcall node list`, and check the Raft port of the node. See docs/operate/monitoring.md#rollcallnodewithoutleader."
      - alert: RollcallNodeUnreachable
        expr: max by (job) (rollcall_nodes_unreachable{job=~"rollcall.*"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node of {{ $labels.job }} is down, or one of its ports is closed."
          description: "`rollcall node list` names it. See docs/operate/monitoring.md#rollcallnodeunreachable."
      - alert: RollcallDiskReadOnly
        expr: rollcall_raft_read_only{job=~"rollcall.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full or faulty."
          description: "Free or add space. `rollcall node list` shows the error. See docs/operate/monitoring.md#rollcalldiskreadonly."
      - alert: RollcallUndecryptable
        expr: rollcall_undecryptable{job=~"rollcall.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} lacks the secret of stored data."
          description: "Add that secret to the secret file. `rollcall status` names it. See docs/operate/monitoring.md#rollcallundecryptable."
      - alert: RollcallServiceWithoutInstances
        # Prometheus adds the prefix exported_ if the target has such a label too, as in Kubernetes.
        expr: >-
          max by (job, namespace, group, service) (label_replace(label_replace(
          rollcall_service_problems{job=~"rollcall.*", code="no-instances", severity="warning"},
          "namespace", "$1", "exported_namespace", "(.+)"), "service", "$1", "exported_service", "(.+)"))
          or on (job) max by (job) (rollcall_problems{job=~"rollcall.*", code="no-instances", severity="warning"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ with $labels.service }}The service {{ . }} in {{ $labels.namespace }}{{ else }}A service{{ end }} of {{ $labels.job }} has callers and no instance in traffic.'
          description: "`rollcall status` shows the cause. See docs/operate/monitoring.md#rollcallservicewithoutinstances."
      - alert: RollcallFollowerLags
        expr: rollcall_raft_peer_lag_seconds{job=~"rollcall.*"} > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is more than 5 s behind the leader."
          description: "Check its disk and network. `rollcall node list -o wide` shows the lag. See docs/operate/monitoring.md#rollcallfollowerlags."
      - alert: RollcallReplicationStalls
        expr: >-
          min_over_time(rollcall_distro_unconfirmed{job=~"rollcall.*"}[2m]) > 0
          and rollcall_distro_unconfirmed{job=~"rollcall.*"} > max_over_time(rollcall_distro_unconfirmed{job=~"rollcall.*"}[5m] offset 1m)
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} does not receive the ephemeral instances of {{ $labels.instance }}."
          description: "Run `rollcall node compare`, and check the gossip port. See docs/operate/monitoring.md#rollcallreplicationstalls."
      - alert: RollcallReplicasDiffered
        expr: increase(rollcall_distro_repairs_total{job=~"rollcall.*"}[15m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} has repaired its copy of ephemeral instances."
          description: "Run `rollcall node compare`, and report a fault with the logs. See docs/operate/monitoring.md#rollcallreplicasdiffered."
      - alert: RollcallClockSkew
        expr: >-
          max by (job) (rollcall_distro_clock_ahead_seconds{job=~"rollcall.*"})
          - min by (job) (rollcall_distro_clock_ahead_seconds{job=~"rollcall.*"}) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of a node of {{ $labels.job }} differs from the others by more than a minute."
          description: "Compare `date` on the nodes, and correct the clock. See docs/operate/monitoring.md#rollcallclockskew."
      - alert: RollcallPushesLate
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(rollcall_push_delay_seconds_bucket{job=~"rollcall.*"}[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the pushes of {{ $labels.instance }} leave over a second late."
          description: "Search its log for `push is late`. See docs/operate/monitoring.md#rollcallpusheslate."
      - alert: RollcallLimitNear
        expr: >-
          max by (job, limit, namespace, exported_namespace) (rollcall_limit_warning{job=~"rollcall.*"}) == 1
          unless on (job) max by (job) (rollcall_problems{job=~"rollcall.*", code="limit", severity="warning"}) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The namespace {{ or $labels.exported_namespace $labels.namespace }} uses 80 % of the limit {{ $labels.limit }}."
          description: "`rollcall status` shows the largest services. Remove data, or raise the limit. See docs/operate/monitoring.md#rollcalllimitnear."
      - alert: RollcallConfigurationsNearLimit
        expr: >-
          max by (job) (rollcall_appconfig_live_bytes{job=~"rollcall.*"} / rollcall_appconfig_limit_bytes{job=~"rollcall.*"}) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The configurations of {{ $labels.job }} use more than 80 % of their room."
          description: "Remove some (`rollcall appconfig list`), or raise --appconfig-limit. See docs/operate/monitoring.md#rollcallconfigurationsnearlimit."
      - alert: RollcallCertificateExpires
        expr: rollcall_tls_certificate_expires_seconds{job=~"rollcall.*"} < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in less than 14 days."
          description: "Replace the files of --tls-cert and --tls-key. See docs/operate/monitoring.md#rollcallcertificateexpires."
      # These report every problem of `rollcall status`, except for the codes that have an alert above.
      - alert: RollcallProblemFailing
        expr: >-
          max by (job, code) (rollcall_problems{job=~"rollcall.*", severity="failing",
          code!~"no-quorum|no-leader|no-writable-quorum|undecryptable"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has the problem {{ $labels.code }}."
          description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemfailing."
      - alert: RollcallProblemDegraded
        expr: >-
          max by (job, code) (rollcall_problems{job=~"rollcall.*", severity="degraded",
          code!~"dead-voter|node-down|node-read-only|node-no-leader|node-lagging"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has the problem {{ $labels.code }}."
          description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemdegraded."
      - alert: RollcallProblemWarning
        expr: >-
          max by (job, code, namespace, group, service) (label_replace(label_replace(
          rollcall_service_problems{job=~"rollcall.*", severity="warning", code!~"no-instances|limit|certificate"},
          "namespace", "$1", "exported_namespace", "(.+)"), "service", "$1", "exported_service", "(.+)"))
          or on (job, code) max by (job, code) (rollcall_problems{job=~"rollcall.*", severity="warning",
          code!~"no-instances|limit|certificate"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ with $labels.service }}The service {{ . }} in {{ $labels.namespace }} of {{ end }}{{ $labels.job }} has the problem {{ $labels.code }}.'
          description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemwarning."
