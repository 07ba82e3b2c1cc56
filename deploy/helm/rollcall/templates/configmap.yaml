{{- /* Helm reads on and off as truth values. The node takes both words wherever it takes those. */}}
{{- $settings := deepCopy .Values.settings }}
{{- range $key, $value := $settings }}
{{- if kindIs "bool" $value }}{{ $_ := set $settings $key (ternary "on" "off" $value) }}{{ end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rollcall.metadata" (list . (include "rollcall.name" .)) | nindent 2 }}
data:
  # Only nodes without data count toward this number, so added pods never reach it and cannot
  # start a second cluster. It is not in the pod template, so that scaling restarts no pod.
  bootstrap-expect: {{ .Values.replicas | quote }}
  settings.yaml: {{ toYaml $settings | quote }}
