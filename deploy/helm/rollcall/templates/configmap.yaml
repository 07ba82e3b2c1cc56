{{- $name := include "rollcall.name" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rollcall.metadata" (list . $name) | nindent 2 }}
data:
  # Only nodes without data count toward this number, so added pods never reach it and cannot
  # start a second cluster. It is not in the pod template, so that scaling restarts no pod.
  # The nodes also read it as a file, and remove the nodes that a scale-down has stopped.
  bootstrap-expect: {{ .Values.replicas | quote }}
