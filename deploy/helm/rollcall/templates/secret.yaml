{{- if not .Values.secret.existing }}
{{- $name := include "rollcall.name" . }}
{{- $secret := dig "data" "secret" "" (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- if not $secret }}
{{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) }}
{{- fail (printf "the volume claim data-%[1]s-0 exists, but the Secret %[1]s does not, and a new secret cannot decrypt the data: create a Secret from your copy and set secret.existing, or delete the claims to start empty" $name) }}
{{- end }}
{{- $secret = printf "%s\n" (randBytes 32) | b64enc }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "rollcall.metadata" (list . $name) | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
# Rendering without a cluster generates another secret each time. Kubernetes then refuses the change.
immutable: true
data:
  secret: {{ $secret }}
{{- end }}
