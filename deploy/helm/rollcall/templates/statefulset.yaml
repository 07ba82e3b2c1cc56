apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "rollcall.metadata" (list . (include "rollcall.name" .)) | nindent 2 }}
  annotations:
    # Tells the next upgrade whether it restarts the pods.
    checksum/pod: {{ include "rollcall.pod" . | sha256sum | quote }}
spec:
  serviceName: {{ include "rollcall.peers" . }}
  replicas: {{ .Values.replicas }}
  # A node is ready only when it has reached a majority.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "rollcall.selector" . | nindent 6 }}
  template:
{{- block "rollcall.pod" . }}
{{- $name := include "rollcall.name" . }}
{{- $selector := include "rollcall.selector" . | fromYaml }}
{{- $pods := dict "labelSelector" (dict "matchLabels" $selector) }}
{{- $affinity := deepCopy .Values.affinity }}
{{- if not $affinity.podAntiAffinity }}
{{- $term := merge (dict "topologyKey" "kubernetes.io/hostname") $pods }}
{{- if eq .Values.antiAffinity "required" }}
{{- $_ := set $affinity "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term)) }}
{{- else if eq .Values.antiAffinity "preferred" }}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term))) }}
{{- end }}
{{- end }}
{{- $annotations := dict "rollcall/settings" (include "rollcall.settings" .) }}
{{- with .Values.providers }}{{ $_ := set $annotations "rollcall/providers" (toYaml .) }}{{ end }}
{{- with .Values.webhooks }}{{ $_ := set $annotations "rollcall/webhooks" (toYaml .) }}{{ end }}
    metadata:
      labels: {{- merge (dict) $selector .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- merge $annotations .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      # Service links would be variables such as ROLLCALL_PORT, which the node reads as settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # A node does not stop while that would cost the quorum, for up to an hour.
      terminationGracePeriodSeconds: {{ add .Values.terminationGracePeriodSeconds 3600 }}
      {{- range $key, $value := dict "securityContext" .Values.podSecurityContext "affinity" $affinity "nodeSelector" .Values.nodeSelector "tolerations" .Values.tolerations "priorityClassName" .Values.priorityClassName }}
      {{- with $value }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- ternary . (merge (deepCopy .) (deepCopy $pods)) (hasKey . "labelSelector") | list | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      containers:
        - name: rollcall
          image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [server, --config, /config/settings.yaml]
          env:
            - name: ROLLCALL_NODE
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: ROLLCALL_ADVERTISE
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: ROLLCALL_CLUSTER
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: ROLLCALL_BOOTSTRAP_EXPECT
              valueFrom: {configMapKeyRef: {name: {{ $name }}, key: bootstrap-expect}}
            - {name: ROLLCALL_REPLICAS_FILE, value: /replicas/bootstrap-expect}
            - {name: ROLLCALL_BIND, value: "0.0.0.0"}
            - {name: ROLLCALL_DATA_DIR, value: /data}
            - {name: ROLLCALL_JOIN, value: "{{ include "rollcall.peers" . }}:7847"}
            - {name: ROLLCALL_SECRET_FILE, value: /secret/secret}
            - {name: ROLLCALL_SHUTDOWN_TIMEOUT, value: {{ sub .Values.terminationGracePeriodSeconds 5 }}s}
            {{- if .Values.dns.enabled }}
            - {name: ROLLCALL_DNS, value: ":{{ .Values.dns.port }}"}
            - {name: ROLLCALL_DNS_NAMESPACES, value: {{ join "," .Values.dns.namespaces | quote }}}
            - {name: ROLLCALL_DNS_TTL, value: {{ .Values.dns.ttl }}}
            {{- end }}
            {{- if (.Values.backups).enabled }}
            - {name: ROLLCALL_BACKUP_DIR, value: /backups}
            {{- end }}
            {{- if .Values.providers }}
            - {name: ROLLCALL_PROVIDERS_FILE, value: /config/providers.yaml}
            {{- end }}
            {{- if .Values.webhooks }}
            - {name: ROLLCALL_WEBHOOKS_FILE, value: /config/webhooks.yaml}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: http, containerPort: 8848}
            - {name: grpc, containerPort: 9848}
            - {name: peer, containerPort: 9849}
            - {name: raft, containerPort: 7848}
            - {name: gossip, containerPort: 7847}
            - {name: gossip-udp, containerPort: 7847, protocol: UDP}
            {{- if .Values.dns.enabled }}
            {{- /* A strategic merge patch joins the entries that it adds for one number. The first has no name, so that
            the result is the second. It must stay: a patch that removes it removes both. */}}
            - {containerPort: {{ .Values.dns.port }}}
            - {name: dns-udp, containerPort: {{ .Values.dns.port }}, protocol: UDP}
            {{- end }}
          {{- $live := "httpGet: {path: /livez, port: http}" }}
          {{- $ready := "httpGet: {path: /readyz, port: http}" }}
          {{- if include "rollcall.requiresTLS" . }}
          {{- /* The node refuses the kubelet's plain text, and a new one has no certificate without a leader. */}}
          {{- $live = "tcpSocket: {port: http}" }}
          {{- $ready = "exec: {command: [/rollcall, healthcheck]}" }}
          {{- end }}
          startupProbe:
            {{ $live }}
            periodSeconds: 1
            failureThreshold: 60
            terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
          livenessProbe:
            {{ $live }}
            periodSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
          readinessProbe:
            {{ $ready }}
            periodSeconds: 2
            timeoutSeconds: 2
          {{- with .Values.securityContext }}
          securityContext: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: replicas, mountPath: /replicas, readOnly: true}
            - {name: rollcall-settings, mountPath: /config, readOnly: true}
            {{- if (.Values.backups).enabled }}
            - {name: backups, mountPath: /backups}
            {{- end }}
            {{- if .Values.providerFiles }}
            - {name: rollcall-providers, mountPath: /providers, readOnly: true}
            {{- end }}
            {{- if .Values.webhooks }}
            - {name: rollcall-webhooks, mountPath: /webhooks, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: secret
          secret:
            secretName: {{ include "rollcall.secret" . | quote }}
            defaultMode: 0440
            items:
              - {key: {{ ternary "secret" .Values.secret.key (empty .Values.secret.existing) | quote }}, path: secret}
        - name: replicas
          configMap: {name: {{ $name }}}
        {{- /* Each pod has its own copy, so that a bad setting cannot reach the pods that a rollout has not replaced. */}}
        - name: rollcall-settings
          downwardAPI:
            items:
              - {path: settings.yaml, fieldRef: {fieldPath: "metadata.annotations['rollcall/settings']"}}
              {{- if .Values.providers }}
              - {path: providers.yaml, fieldRef: {fieldPath: "metadata.annotations['rollcall/providers']"}}
              {{- end }}
              {{- if .Values.webhooks }}
              - {path: webhooks.yaml, fieldRef: {fieldPath: "metadata.annotations['rollcall/webhooks']"}}
        - name: rollcall-webhooks
          secret: {secretName: {{ quote .Values.webhookSecret }}, defaultMode: 0440}
              {{- end }}
        {{- with .Values.providerFiles }}
        - name: rollcall-providers
          projected:
            defaultMode: 0440
            sources: {{- toYaml . | nindent 14 }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
  volumeClaimTemplates:
    {{- $claims := list (list "data" .Values.storage) }}
    {{- if (.Values.backups).enabled }}{{ $claims = append $claims (list "backups" .Values.backups) }}{{ end }}
    {{- range $claims }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ first . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with (last .).className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ required (print (first .) ".size is required") (last .).size }}
    {{- end }}
