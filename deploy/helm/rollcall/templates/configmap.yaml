{{- $name := include "rollcall.name" . }}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace $name }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rollcall.metadata" (list . $name) | nindent 2 }}
data:
  # Only nodes without data count toward this number, so added pods never reach it and cannot
  # start a second cluster. It is not in the pod template, so that scaling restarts no pod.
  bootstrap-expect: {{ .Values.replicas | quote }}
  # Only pods of chart 0.1.0 read this key. It never changes, so that they can restart during an upgrade.
  settings.yaml: {{ dig "data" "settings.yaml" (include "rollcall.settings" .) $live | quote }}
