# promtool test rules deploy/alerts_test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: "NodeDown: a restart and a foreign job do not fire"
    interval: 1m
    input_series:
      - {series: 'up{job="rollcall", instance="n1"}', values: 0x20}
      - {series: 'up{job="rollcall", instance="n2"}', values: 1x8 0 1x10}
      - {series: 'up{job="other", instance="n1"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallNodeDown, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallNodeDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: n1}
            exp_annotations:
              summary: "Prometheus cannot scrape n1."
              description: "Run `rollcall status`. If the node is up, check the token of Prometheus. See docs/operate/monitoring.md#rollcallnodedown."
  - name: "AllNodesDown: one living node is enough"
    interval: 1m
    input_series:
      - {series: 'up{job="rollcall", instance="n1"}', values: 0x20}
      - {series: 'up{job="rollcall", instance="n2"}', values: 0x20}
      - {series: 'up{job="rollcall-quiet", instance="n1"}', values: 0x20}
      - {series: 'up{job="rollcall-quiet", instance="n2"}', values: 1x20}
    alert_rule_test:
      - {alertname: RollcallAllNodesDown, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallAllNodesDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall}
            exp_annotations:
              summary: "Prometheus cannot scrape any node of rollcall."
              description: "Run `rollcall status`. If the nodes are up, check the token of Prometheus. See docs/operate/monitoring.md#rollcallallnodesdown."
  - name: "TargetsMissing: a restart does not fire"
    interval: 1m
    input_series:
      - {series: 'up{job="rollcall", instance="n1"}', values: 1x20}
      - {series: 'up{job="rollcall", instance="n2"}', values: 1x5 stale}
      - {series: 'rollcall_raft_voters{job="rollcall", instance="n1"}', values: 2x20}
      - {series: 'up{job="rollcall-quiet", instance="n1"}', values: 1x20}
      - {series: 'up{job="rollcall-quiet", instance="n2"}', values: 1x9 stale 1x9}
      - {series: 'rollcall_raft_voters{job="rollcall-quiet", instance="n1"}', values: 2x20}
    alert_rule_test:
      - {alertname: RollcallTargetsMissing, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallTargetsMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall}
            exp_annotations:
              summary: "Prometheus has fewer targets than rollcall has nodes."
              description: "Run `rollcall status`, and check the service discovery of Prometheus. See docs/operate/monitoring.md#rollcalltargetsmissing."
  - name: "NoTargets: the targets of another cluster do not count"
    interval: 1m
    input_series:
      - {series: 'up{job="rollcall", instance="n1"}', values: 1x5 stale}
      - {series: 'up{job="rollcall-quiet", instance="n1"}', values: 1x5 stale}
      - {series: 'up{job="rollcall-quiet", instance="n2"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallNoTargets, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallNoTargets
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall}
            exp_annotations:
              summary: "Prometheus has no target for rollcall."
              description: "Run `rollcall status`, and check the service discovery of Prometheus. See docs/operate/monitoring.md#rollcallnotargets."
  - name: "NoTargets: there has never been one"
    interval: 1m
    input_series:
      - {series: 'up{job="other", instance="n1"}', values: 1x20}
    alert_rule_test:
      - alertname: RollcallNoTargets
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Prometheus has no target for Rollcall."
              description: "Run `rollcall status`, and check the service discovery of Prometheus. See docs/operate/monitoring.md#rollcallnotargets."
  - name: "NoLeader: the leader of another cluster does not count"
    interval: 1m
    input_series:
      - {series: 'rollcall_raft_has_leader{job="rollcall", instance="n1"}', values: 0x20}
      - {series: 'rollcall_raft_has_leader{job="rollcall-quiet", instance="n1"}', values: 0x20}
      - {series: 'rollcall_raft_has_leader{job="rollcall-quiet", instance="n2"}', values: 1x20}
    alert_rule_test:
      - {alertname: RollcallNoLeader, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallNoLeader
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall}
            exp_annotations:
              summary: "rollcall has no leader, so persistent writes fail."
              description: "Run `rollcall status`, and start or reconnect a majority of the nodes. See docs/operate/monitoring.md#rollcallnoleader."
  - name: "NodeWithoutLeader: a cluster without any leader has another alert"
    interval: 1m
    input_series:
      - {series: 'rollcall_raft_has_leader{job="rollcall", instance="n1"}', values: 0x20}
      - {series: 'rollcall_raft_has_leader{job="rollcall", instance="n2"}', values: 1x20}
      - {series: 'rollcall_raft_leader{job="rollcall", instance="n2"}', values: 1x20}
      - {series: 'rollcall_raft_has_leader{job="rollcall-quiet", instance="n1"}', values: 0x20}
      - {series: 'rollcall_raft_leader{job="rollcall-quiet", instance="n1"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallNodeWithoutLeader, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallNodeWithoutLeader
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: n1}
            exp_annotations:
              summary: "n1 has no contact with the leader and serves its last state."
              description: "Run `rollcall node list`, and check the Raft port of the node. See docs/operate/monitoring.md#rollcallnodewithoutleader."
  - name: "NodeUnreachable: two witnesses give one alert"
    interval: 1m
    input_series:
      - {series: 'rollcall_nodes_unreachable{job="rollcall", instance="n1"}', values: 1x20}
      - {series: 'rollcall_nodes_unreachable{job="rollcall", instance="n2"}', values: 1x20}
      - {series: 'rollcall_nodes_unreachable{job="rollcall-quiet", instance="n1"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallNodeUnreachable, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallNodeUnreachable
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall}
            exp_annotations:
              summary: "A node of rollcall is down, or one of its ports is closed."
              description: "`rollcall node list` names it. See docs/operate/monitoring.md#rollcallnodeunreachable."
  - name: "DiskReadOnly: only the node with the fault"
    interval: 1m
    input_series:
      - {series: 'rollcall_raft_read_only{job="rollcall", instance="n1"}', values: 1x20}
      - {series: 'rollcall_raft_read_only{job="rollcall", instance="n2"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallDiskReadOnly, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallDiskReadOnly
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall, instance: n1}
            exp_annotations:
              summary: "The disk of n1 is full or faulty."
              description: "Free or add space. `rollcall node list` shows the error. See docs/operate/monitoring.md#rollcalldiskreadonly."
  - name: "Undecryptable: only the node with the fault"
    interval: 1m
    input_series:
      - {series: 'rollcall_undecryptable{job="rollcall", instance="n1"}', values: 1x20}
      - {series: 'rollcall_undecryptable{job="rollcall", instance="n2"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallUndecryptable, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallUndecryptable
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall, instance: n1}
            exp_annotations:
              summary: "n1 lacks the secret of stored data."
              description: "Add that secret to the secret file. `rollcall status` names it. See docs/operate/monitoring.md#rollcallundecryptable."
  - name: "ServiceWithoutInstances: any node keeps it firing, and a notice does not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_problems{code="no-instances", severity="warning", job="rollcall", instance="n1"}', values: 1x9 0x10}
      - {series: 'rollcall_problems{code="no-instances", severity="warning", job="rollcall", instance="n2"}', values: 0x9 1x10}
      - {series: 'rollcall_problems{code="no-instances", severity="warning", job="rollcall-test", instance="n1"}', values: 0x9 1 0x9}
      - {series: 'rollcall_problems{code="no-instances", severity="notice", job="rollcall-dev", instance="n1"}', values: 1x20}
    alert_rule_test:
      - {alertname: RollcallServiceWithoutInstances, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallServiceWithoutInstances
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall}
            exp_annotations:
              summary: "A service of rollcall has callers and no instance in traffic."
              description: "`rollcall status` shows the cause. See docs/operate/monitoring.md#rollcallservicewithoutinstances."
  - name: "ServiceWithoutInstances: one alert for each service, also if the targets have labels of the same names"
    interval: 1m
    input_series:
      - series: 'rollcall_problems{code="no-instances", severity="warning", job="rollcall", instance="n1"}'
        values: 2x20
      - series: 'rollcall_service_problems{code="no-instances", severity="warning", job="rollcall", instance="n1", namespace="shop", group="g", service="orders"}'
        values: 1x20
      - series: 'rollcall_service_problems{code="no-instances", severity="warning", job="rollcall", instance="n2", namespace="shop", group="g", service="orders"}'
        values: 1x20
      - series: 'rollcall_service_problems{code="no-instances", severity="warning", job="rollcall", instance="n1", namespace="infra", exported_namespace="shop", group="g", service="rollcall-peers", exported_service="stock"}'
        values: 1x20
      - series: 'rollcall_service_problems{code="no-instances", severity="notice", job="rollcall", instance="n1", namespace="test", group="g", service="orders"}'
        values: 1x20
    alert_rule_test:
      - alertname: RollcallServiceWithoutInstances
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall, namespace: shop, group: g, service: orders}
            exp_annotations:
              summary: "The service orders in shop of rollcall has callers and no instance in traffic."
              description: "`rollcall status` shows the cause. See docs/operate/monitoring.md#rollcallservicewithoutinstances."
          - exp_labels: {severity: critical, job: rollcall, namespace: shop, group: g, service: stock}
            exp_annotations:
              summary: "The service stock in shop of rollcall has callers and no instance in traffic."
              description: "`rollcall status` shows the cause. See docs/operate/monitoring.md#rollcallservicewithoutinstances."
  - name: "FollowerLags: 5 s do not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_raft_peer_lag_seconds{job="rollcall", instance="n1", peer="n2"}', values: 6x20}
      - {series: 'rollcall_raft_peer_lag_seconds{job="rollcall", instance="n1", peer="n3"}', values: 5x20}
    alert_rule_test:
      - {alertname: RollcallFollowerLags, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallFollowerLags
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: n1, peer: n2}
            exp_annotations:
              summary: "n2 is more than 5 s behind the leader."
              description: "Check its disk and network. `rollcall node list -o wide` shows the lag. See docs/operate/monitoring.md#rollcallfollowerlags."
  - name: "ReplicationStalls: a busy peer that keeps up does not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_distro_unconfirmed{job="rollcall", instance="n1", peer="n2"}', values: 0+50x20}
      - {series: 'rollcall_distro_unconfirmed{job="rollcall", instance="n1", peer="n3"}', values: 3 9 4 12 2 7 8 9 10 11 13}
    alert_rule_test:
      - {alertname: RollcallReplicationStalls, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallReplicationStalls
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: n1, peer: n2}
            exp_annotations:
              summary: "n2 does not receive the ephemeral instances of n1."
              description: "Run `rollcall node compare`, and check the gossip port. See docs/operate/monitoring.md#rollcallreplicationstalls."
  - name: "ReplicasDiffered: old repairs do not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_distro_repairs_total{job="rollcall", instance="n1"}', values: 0x5 1x15}
      - {series: 'rollcall_distro_repairs_total{job="rollcall", instance="n2"}', values: 4x20}
    alert_rule_test:
      - {alertname: RollcallReplicasDiffered, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallReplicasDiffered
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: info, job: rollcall, instance: n1}
            exp_annotations:
              summary: "n1 has repaired its copy of ephemeral instances."
              description: "Run `rollcall node compare`, and report a fault with the logs. See docs/operate/monitoring.md#rollcallreplicasdiffered."
  - name: "ClockSkew: a minute does not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_distro_clock_ahead_seconds{job="rollcall", instance="n1"}', values: 0x20}
      - {series: 'rollcall_distro_clock_ahead_seconds{job="rollcall", instance="n2"}', values: -61x20}
      - {series: 'rollcall_distro_clock_ahead_seconds{job="rollcall-quiet", instance="n1"}', values: 3600x20}
      - {series: 'rollcall_distro_clock_ahead_seconds{job="rollcall-quiet", instance="n2"}', values: 3660x20}
    alert_rule_test:
      - {alertname: RollcallClockSkew, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallClockSkew
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall}
            exp_annotations:
              summary: "The clock of a node of rollcall differs from the others by more than a minute."
              description: "Compare `date` on the nodes, and correct the clock. See docs/operate/monitoring.md#rollcallclockskew."
  - name: "PushesLate: 2 % fire, 0.5 % do not"
    interval: 1m
    input_series:
      - {series: 'rollcall_push_delay_seconds_bucket{job="rollcall", instance="n1", le="1"}', values: 0+980x20}
      - {series: 'rollcall_push_delay_seconds_bucket{job="rollcall", instance="n1", le="2.5"}', values: 0+1000x20}
      - {series: 'rollcall_push_delay_seconds_bucket{job="rollcall", instance="n1", le="+Inf"}', values: 0+1000x20}
      - {series: 'rollcall_push_delay_seconds_bucket{job="rollcall", instance="n2", le="1"}', values: 0+995x20}
      - {series: 'rollcall_push_delay_seconds_bucket{job="rollcall", instance="n2", le="2.5"}', values: 0+1000x20}
      - {series: 'rollcall_push_delay_seconds_bucket{job="rollcall", instance="n2", le="+Inf"}', values: 0+1000x20}
    alert_rule_test:
      - {alertname: RollcallPushesLate, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallPushesLate
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: n1}
            exp_annotations:
              summary: "More than 1 % of the pushes of n1 leave over a second late."
              description: "Search its log for `push is late`. See docs/operate/monitoring.md#rollcallpusheslate."
  - name: "LimitNear: a warning that has ended does not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_limit_warning{job="rollcall", instance="n1", limit="services", namespace="dev"}', values: 1x20}
      - {series: 'rollcall_limit_warning{job="rollcall", instance="n2", limit="services", namespace="dev"}', values: 1x20}
      - {series: 'rollcall_limit_warning{job="rollcall", instance="n1", limit="services", namespace="shop"}', values: 1x7 stale}
      - {series: 'rollcall_limit_warning{job="rollcall-dev", instance="n1", limit="services", namespace="dev"}', values: 1x20}
      - {series: 'rollcall_problems{code="limit", severity="warning", job="rollcall-dev", instance="n1"}', values: 0x20}
    alert_rule_test:
      - {alertname: RollcallLimitNear, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallLimitNear
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, limit: services, namespace: dev}
            exp_annotations:
              summary: "The namespace dev uses 80 % of the limit services."
              description: "`rollcall status` shows the largest services. Remove data, or raise the limit. See docs/operate/monitoring.md#rollcalllimitnear."
  - name: "LimitNear: in Kubernetes the label namespace is that of the pod"
    interval: 1m
    input_series:
      - {series: 'rollcall_limit_warning{job="rollcall", instance="n1", limit="services", namespace="infra", exported_namespace="dev"}', values: 1x20}
    alert_rule_test:
      - {alertname: RollcallLimitNear, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallLimitNear
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, limit: services, namespace: infra, exported_namespace: dev}
            exp_annotations:
              summary: "The namespace dev uses 80 % of the limit services."
              description: "`rollcall status` shows the largest services. Remove data, or raise the limit. See docs/operate/monitoring.md#rollcalllimitnear."
  - name: "ConfigurationsNearLimit: 80 % do not fire"
    interval: 1m
    input_series:
      - {series: 'rollcall_appconfig_live_bytes{job="rollcall", instance="n1"}', values: 81x20}
      - {series: 'rollcall_appconfig_limit_bytes{job="rollcall", instance="n1"}', values: 100x20}
      - {series: 'rollcall_appconfig_live_bytes{job="rollcall-quiet", instance="n1"}', values: 80x20}
      - {series: 'rollcall_appconfig_limit_bytes{job="rollcall-quiet", instance="n1"}', values: 100x20}
    alert_rule_test:
      - {alertname: RollcallConfigurationsNearLimit, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallConfigurationsNearLimit
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall}
            exp_annotations:
              summary: "The configurations of rollcall use more than 80 % of their room."
              description: "Remove some (`rollcall appconfig list`), or raise --appconfig-limit. See docs/operate/monitoring.md#rollcallconfigurationsnearlimit."
  - name: "CertificateExpires: 13 days fire, 15 do not"
    interval: 1m
    input_series:
      - {series: 'rollcall_tls_certificate_expires_seconds{job="rollcall", instance="n1"}', values: 1123200x20}
      - {series: 'rollcall_tls_certificate_expires_seconds{job="rollcall", instance="n2"}', values: 1296000x20}
    alert_rule_test:
      - {alertname: RollcallCertificateExpires, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallCertificateExpires
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, instance: n1}
            exp_annotations:
              summary: "The certificate of n1 expires in less than 14 days."
              description: "Replace the files of --tls-cert and --tls-key. See docs/operate/monitoring.md#rollcallcertificateexpires."
  - name: "ProblemFailing: one alert for all nodes, and none for a notice or a code with its own alert"
    interval: 1m
    input_series:
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="of-a-later-release", severity="failing"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n2", code="of-a-later-release", severity="failing"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="no-quorum", severity="failing"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="old-drain", severity="notice"}', values: 1x20}
    alert_rule_test:
      - {alertname: RollcallProblemFailing, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallProblemFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: rollcall, code: of-a-later-release}
            exp_annotations:
              summary: "rollcall has the problem of-a-later-release."
              description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemfailing."
  - name: "ProblemDegraded: one alert for all nodes, and none for a notice or a code with its own alert"
    interval: 1m
    input_series:
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="reload-failed", severity="degraded"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n2", code="reload-failed", severity="degraded"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="dead-voter", severity="degraded"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="old-drain", severity="notice"}', values: 1x20}
    alert_rule_test:
      - {alertname: RollcallProblemDegraded, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallProblemDegraded
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, code: reload-failed}
            exp_annotations:
              summary: "rollcall has the problem reload-failed."
              description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemdegraded."
  - name: "ProblemWarning: one alert for all nodes, and none for a notice or a code with its own alert"
    interval: 1m
    input_series:
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="link-silent", severity="warning"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n2", code="link-silent", severity="warning"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="no-instances", severity="warning"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="old-drain", severity="notice"}', values: 1x20}
      - {series: 'rollcall_problems{job="rollcall", instance="n1", code="unhealthy", severity="warning"}', values: 1x20}
      - series: 'rollcall_service_problems{job="rollcall", instance="n1", code="unhealthy", severity="warning", namespace="shop", group="g", service="orders"}'
        values: 1x20
    alert_rule_test:
      - {alertname: RollcallProblemWarning, eval_time: 0m, exp_alerts: []}
      - alertname: RollcallProblemWarning
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: rollcall, code: link-silent}
            exp_annotations:
              summary: "rollcall has the problem link-silent."
              description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemwarning."
          - exp_labels: {severity: warning, job: rollcall, code: unhealthy, namespace: shop, group: g, service: orders}
            exp_annotations:
              summary: "The service orders in shop of rollcall has the problem unhealthy."
              description: "`rollcall status` shows the details and the fix. See docs/operate/monitoring.md#rollcallproblemwarning."
