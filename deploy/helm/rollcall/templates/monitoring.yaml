{{- $name := include "rollcall.name" . }}
{{- $job := include "rollcall.job" . }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "rollcall.metadata" (list . $name .Values.serviceMonitor.labels) | nindent 2 }}
spec:
  # One service only, so that each pod is scraped once.
  selector:
    matchLabels:
      {{- include "rollcall.selector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    {{- with .Values.serviceMonitor }}
    - port: http
      path: /metrics
      interval: {{ .interval }}
      authorization:
        type: Bearer
        credentials: {name: {{ quote .tokenSecret }}, key: {{ quote .tokenKey }}}
      {{- with .tlsConfig }}
      scheme: https
      tlsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
    {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "rollcall.metadata" (list . $name .Values.prometheusRule.labels) | nindent 2 }}
spec:
  {{- $rules := include "rollcall.file" (list . "alerts.yaml") }}
  {{- $rules = replace `max by (job) (rollcall_raft_voters{job=~"rollcall.*"})` (toString .Values.replicas) $rules }}
  {{- $rules | replace `job=~"rollcall.*"` (printf "job=%q" $job) | nindent 2 }}
{{- end }}
{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rollcall.metadata" (list . (printf "%s-dashboard" $name) .Values.dashboard.labels) | nindent 2 }}
data:
  rollcall.json: |
    {{- include "rollcall.file" (list . "grafana.json") | nindent 4 }}
{{- end }}
