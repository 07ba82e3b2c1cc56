# docs/operate/kubernetes.md explains the chart. A key that is not listed here is an error.

# There is no public image: build one with `make image`, and push it to your registry.
image:
  repository: "" # required
  tag: "" # required; quote a tag that looks like a number
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

# 1, or 3 to 9. Change it with `helm upgrade`, not with `kubectl scale`.
replicas: 3

# `helm upgrade` refuses to stop a pod while another is not ready. This turns the check off for one
# revision of the release, so that --reuse-values does not keep it off. The error shows the number.
forceRevision: 0

# The name of the StatefulSet and of the service for clients; empty: that of the release.
# Neither name can change after the installation.
fullnameOverride: ""
# The headless service that gives each pod a name; empty: NAME-peers.
peerService: ""

# The secret of the cluster. Backups need it.
secret:
  # A Secret that you manage; empty: the chart generates one, and never replaces or deletes it.
  # Set it with tools that only render the chart, such as Argo CD.
  existing: ""
  key: secret # in the existing Secret

# Keys of docs/reference/settings.md, such as {log-format: json, limit: {services: 1000}}.
# A change restarts the pods, one at a time.
settings: {}

# Identity providers, as in --providers-file. A change restarts the pods, one at a time. For example:
#   corp:
#     type: oidc
#     issuer: https://sso.example.com/realms/corp
#     client-id: rollcall # quote one that looks like a number
#     client-secret-file: /providers/client-secret
#     console-url: https://rollcall.example.com/console/
providers: {}
# Their secrets and CA files: the sources of a projected volume at /providers. Each file needs a name of its own.
# New content in a Secret or a ConfigMap needs no restart. For example:
#   - secret: {name: rollcall-sso}
#   - configMap: {name: corp-ca, items: [{key: ca.crt, path: corp-ca.crt}]}
#   - serviceAccountToken: {path: token}
providerFiles: []

# Webhooks, as in --webhooks-file. A change restarts the pods, one at a time. For example:
#   shop-team: {type: slack, url-file: /webhooks/shop-url, namespaces: [prod]}
webhooks: {}
# A Secret whose keys are their URLs and secrets, as files in /webhooks; required. New content needs no restart.
webhookSecret: ""

# Kubernetes does not allow a change of these after the installation.
storage:
  size: 1Gi
  className: "" # empty: the default class

# Each pod keeps the backups of seven days on its data volume. Enabled, they get a separate one. See docs/operate/backup.md.
backups:
  enabled: false
  size: 8Gi # room for eight snapshots
  className: "" # empty: the default class

# Pods without requests are evicted first. A CPU limit would delay heartbeats and elections.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

service:
  type: ClusterIP
  # The node port of HTTP, usually 30000 to 31767. gRPC gets the port 1000 above, where SDKs expect it.
  # 0: Kubernetes chooses both at random, which works only for HTTP clients.
  nodePort: 0
  annotations: {}

# More services for clients that know Nacos by one of these names: nacos, nacos-cs, and the
# headless nacos-headless and nacos-hs.
nacosServices: []

# DNS has no login. Its service NAME-dns has port 53, and is only reachable within the cluster.
dns:
  enabled: false
  namespaces: [] # of Rollcall, such as [public]; required
  ttl: 1s
  port: 8600 # in the pod
  clusterIP: "" # a fixed address, for a forward rule of CoreDNS

# Two pods of `rollcall link`, which make this cluster and Nacos, or another site, show each other's
# instances. They share the image, security contexts, pod labels and annotations, antiAffinity, nodeAffinity,
# nodeSelector, tolerations and priority of the nodes, and serve /readyz and /metrics at port 9850.
link:
  enabled: false
  # The nodes of the other side, such as [nacos-0.nacos-hs.old:8848]; required. Never a name that you will switch.
  other: []
  namespace: "" # of Rollcall, such as public; empty: all
  # A Secret with the output of `rollcall token add`, for a user that may read and write services and
  # configurations; required.
  tokenSecret: ""
  tokenKey: token
  # A user of the other side, and a Secret with its password; empty: it needs no login.
  username: ""
  passwordSecret: ""
  passwordKey: password
  server: "" # the address of this cluster; empty: its service, without TLS
  caSecret: "" # a Secret whose ca.crt has the CAs for https:// addresses
  certSecret: "" # a Secret whose tls.crt and tls.key are a client certificate, for settings.tls-client-ca
  extraArgs: [] # such as [--one-way, --keep=10m]
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}

# Lets Kubernetes evict one pod at a time. A single node has no budget.
disruptionBudget:
  enabled: true

# One pod per machine: preferred, required or none. affinity.podAntiAffinity replaces it.
antiAffinity: preferred
# An entry without a labelSelector gets that of the pods.
topologySpreadConstraints: []
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}

# The node gets 5 seconds less as its shutdown-timeout, so that clients can move. Before that, it waits for up to an
# hour while its shutdown would cost the quorum.
terminationGracePeriodSeconds: 30

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# This and prometheusRule need the Prometheus Operator.
serviceMonitor:
  enabled: false
  # A Secret with the output of `rollcall token add prometheus --role monitor`; required.
  tokenSecret: ""
  tokenKey: token
  interval: 15s
  labels: {} # that your Prometheus selects
  # With it the scrape uses https, which settings.tls: require needs.
  tlsConfig: {}

# The rules of deploy/alerts.yaml, for the job of serviceMonitor.
prometheusRule:
  enabled: false
  labels: {}

# deploy/grafana.json as a ConfigMap for Grafana's sidecar. One release is enough for all clusters.
dashboard:
  enabled: false
  labels: {grafana_dashboard: "1"}
