{{- /* Rules that the schema cannot explain. lookup finds nothing when the chart is only rendered. */}}
{{- $name := include "rollcall.name" . }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" $name) }}
{{- fail (printf "the release name %s cannot name a service: set fullnameOverride to at most 52 small letters, digits and dashes" $name) }}
{{- end }}
{{- if eq $name (include "rollcall.peers" .) }}
{{- fail (printf "peerService is %s, which is the service for clients: choose another name" $name) }}
{{- end }}
{{- if not (and .Values.image.repository .Values.image.tag) }}
{{- fail "image.repository and image.tag are required: there is no public image. Run `make image`, and push it to your registry" }}
{{- end }}
{{- if regexMatch "[:@][^/]*$" .Values.image.repository }}
{{- fail (printf "image.repository is %s: put the tag into image.tag" .Values.image.repository) }}
{{- end }}
{{- $link := .Values.link | default dict }}
{{- range $path, $given := dict "resources" .Values.resources "link.resources" $link.resources }}
{{- $resources := $given | default dict }}
{{- range $kind, $request := $resources.requests }}
{{- $limit := get ($resources.limits | default dict) $kind }}
{{- if and $limit (gt (float64 (include "rollcall.quantity" $request)) (float64 (include "rollcall.quantity" $limit))) }}
{{- fail (printf "%s.requests.%s is %v, above its limit %v: set both" $path $kind $request $limit) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.service.nodePort (eq .Values.service.type "ClusterIP") }}
{{- fail (printf "service.nodePort is %d, but a ClusterIP service has no node ports: set service.type=NodePort" (int .Values.service.nodePort)) }}
{{- end }}
{{- if has (int .Values.dns.port) (list 7847 7848 8848 9848 9849) }}
{{- fail (printf "dns.port is %d, which the node uses already: choose another, such as 8600" (int .Values.dns.port)) }}
{{- end }}
{{- if gt (sub (now | dateModify .Values.dns.ttl | unixEpoch) (now | unixEpoch)) 3600 }}
{{- fail (printf "dns.ttl is %s: it must be at most 1h" .Values.dns.ttl) }}
{{- end }}
{{- if and .Values.dns.enabled (not .Values.dns.namespaces) }}
{{- fail "dns.namespaces is empty: DNS has no login, so name the namespaces that it may serve, such as [public]" }}
{{- end }}
{{- if and .Values.serviceMonitor.enabled (not .Values.serviceMonitor.tokenSecret) }}
{{- fail "serviceMonitor.tokenSecret is empty: /metrics needs credentials. Name a Secret for the output of `rollcall token add prometheus --role monitor`" }}
{{- end }}
{{- if and .Values.prometheusRule.enabled (not .Values.serviceMonitor.enabled) }}
{{- fail "prometheusRule.enabled needs serviceMonitor.enabled: the rules select its job" }}
{{- end }}
{{- if and (include "rollcall.requiresTLS" .) .Values.serviceMonitor.enabled (not .Values.serviceMonitor.tlsConfig) }}
{{- fail "settings.tls is require or tls-client-ca is set, so the nodes refuse a scrape in plain text: set serviceMonitor.tlsConfig" }}
{{- end }}

{{- range $provider, $keys := .Values.providers }}
{{- if hasKey $.Values.settings "providers-file" }}
{{- fail "both providers and settings.providers-file are set: remove one of them" }}
{{- end }}
{{- range $key, $value := $keys }}
{{- if and (hasPrefix "/providers/" (toString $value)) (not $.Values.providerFiles) }}
{{- fail (printf "providers.%s.%s is %s, but providerFiles is empty: add the source of that file, such as [{secret: {name: rollcall-sso}}]" $provider $key $value) }}
{{- end }}
{{- end }}
{{- end }}

{{- if and (.Values.backups).enabled (hasKey .Values.settings "backup-dir") }}
{{- fail "both backups.enabled and settings.backup-dir are set: remove one of them" }}
{{- end }}

{{- if and .Values.webhooks (not .Values.webhookSecret) }}
{{- fail "webhookSecret is empty: name a Secret with the files of the webhooks, such as their URLs" }}
{{- end }}
{{- if and .Values.webhooks (hasKey .Values.settings "webhooks-file") }}
{{- fail "both webhooks and settings.webhooks-file are set: remove one of them" }}
{{- end }}

{{- if $link.enabled }}
{{- if not $link.other }}
{{- fail "link.other is empty: name the nodes of the other side, such as [nacos-0.nacos-hs.old:8848]" }}
{{- end }}
{{- if not $link.tokenSecret }}
{{- fail "link.tokenSecret is empty: the link writes to this cluster. Name a Secret for the output of `rollcall token add`" }}
{{- end }}
{{- if ne (empty $link.username) (empty $link.passwordSecret) }}
{{- fail "only one of link.username and link.passwordSecret is set: set both, or neither if the other side needs no login" }}
{{- end }}
{{- if and (include "rollcall.requiresTLS" .) (not (hasPrefix "https://" ($link.server | default ""))) }}
{{- fail "settings.tls is require or tls-client-ca is set, so the nodes refuse a link in plain text: set link.server to an https:// address, and link.caSecret" }}
{{- end }}
{{- if and (get .Values.settings "tls-client-ca") (not $link.certSecret) }}
{{- fail "settings.tls-client-ca is set, so the nodes refuse a link without a client certificate: set link.certSecret" }}
{{- end }}
{{- end }}

{{- $values := dict "bootstrap-expect" "replicas" "join" "peerService" "secret-file" "secret" "insecure-peers" "secret" "data-dir" "storage" "shutdown-timeout" "terminationGracePeriodSeconds" "dns" "dns" "dns-namespaces" "dns" "dns-ttl" "dns" }}
{{- range $key, $_ := .Values.settings }}
{{- if hasKey $values $key }}
{{- fail (printf "settings.%s is set by the chart: use the value %s" $key (get $values $key)) }}
{{- else if has $key (list "node" "advertise" "bind" "cluster" "port" "grpc-port" "peer-port" "raft-port" "gossip-port") }}
{{- fail (printf "settings.%s is set by the chart: remove it" $key) }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := int .spec.replicas }}
{{- /* At most five nodes vote, and any of them may be among the removed ones. */}}
{{- $fewest := sub $running (div (sub (min $running 5) 1) 2) }}
{{- if lt (int $.Values.replicas) (int $fewest) }}
{{- fail (printf "replicas is %d: going from %d to fewer than %d nodes at once can lose the quorum. See docs/operate/kubernetes.md#change-the-number-of-nodes" (int $.Values.replicas) $running $fewest) }}
{{- end }}
{{- if ne (gt (len .spec.volumeClaimTemplates) 1) (not (empty ($.Values.backups).enabled)) }}
{{- fail (printf "backups.enabled has changed, and Kubernetes cannot change the volumes of a StatefulSet. Check that all pods are ready, run `kubectl delete statefulset %s --cascade=orphan`, which keeps the pods and their data, and repeat the upgrade" $name) }}
{{- end }}
{{- range .spec.template.spec.volumes }}
{{- if and (eq .name "secret") (not $.Values.secret.existing) (ne .secret.secretName $name) }}
{{- /* A Secret that does not exist was mistyped, and no node has started with it. */}}
{{- if or (lookup "v1" "Secret" $.Release.Namespace .secret.secretName) (not (lookup "v1" "Secret" $.Release.Namespace $name)) }}
{{- fail (printf "secret.existing is empty, but the nodes use the Secret %[1]s, and their data needs it: set secret.existing=%[1]s" .secret.secretName) }}
{{- end }}
{{- end }}
{{- end }}

{{- $restarts := ne (dig "metadata" "annotations" "checksum/pod" "" .) (include "rollcall.pod" $ | sha256sum) }}
{{- $shrinks := lt (int $.Values.replicas) $running }}
{{- if and (or $restarts $shrinks) (ne (int $.Values.forceRevision) $.Release.Revision) }}
{{- $force := printf "To accept that, add --set forceRevision=%d. See docs/operate/kubernetes.md#upgrade" $.Release.Revision }}
{{- $rolling := ne (dig "status" "currentRevision" "" .) (dig "status" "updateRevision" "" .) }}
{{- if and (or $restarts $rolling) $shrinks }}
{{- fail (printf "replicas is %d: removing some of %d nodes while another restarts can lose the quorum. Finish any rollout, and change replicas in an upgrade of its own. %s" (int $.Values.replicas) $running $force) }}
{{- end }}
{{- /* A rollout begins at the highest number, and does not look at lower ones. Unready pods at the top are replaced first, which is safe. */}}
{{- $unready := "" }}
{{- range $k := until $running }}
{{- $podName := printf "%s-%d" $name $k }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
{{- $ready := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $ready = true }}{{ end }}
{{- end }}
{{- if and $ready $unready }}
{{- fail (printf "the pod %s is not ready: this upgrade would stop %s too, which can lose the quorum. Repair the pod first. %s" $unready $podName $force) }}
{{- else if and (not $ready) (lt $k (int $.Values.replicas)) }}
{{- $unready = $podName }}
{{- end }}
{{- end }}
{{- end }}

{{- else }}
{{- if .Release.IsUpgrade }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- if eq (dig "spec" "selector" "matchLabels" dict . | toYaml) (include "rollcall.selector" $ | fromYaml | toYaml) }}
{{- fail (printf "the nodes are named %[1]s, and the name %[2]s would replace them with an empty cluster: set fullnameOverride=%[1]s" .metadata.name $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
