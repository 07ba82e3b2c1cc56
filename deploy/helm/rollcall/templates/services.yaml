{{- $name := include "rollcall.name" . }}
{{- $peers := include "rollcall.peers" . }}
apiVersion: v1
kind: Service
metadata:
  {{- include "rollcall.metadata" (list . $peers (dict "app.kubernetes.io/component" "peers")) | nindent 2 }}
spec:
  clusterIP: None
  # Nodes find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "rollcall.selector" . | nindent 4 }}
  ports:
    {{- include "rollcall.clientPorts" 0 | nindent 4 }}
    - {name: peer, port: 9849}
    - {name: raft, port: 7848}
    - {name: gossip, port: 7847}
    - {name: gossip-udp, port: 7847, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rollcall.metadata" (list . $name) | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "rollcall.selector" . | nindent 4 }}
  ports: {{- include "rollcall.clientPorts" (int .Values.service.nodePort) | nindent 4 }}
{{- range without .Values.nacosServices $name $peers }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rollcall.metadata" (list $ .) | nindent 2 }}
spec:
  {{- if has . (list "nacos-headless" "nacos-hs") }}
  clusterIP: None
  {{- end }}
  selector: {{- include "rollcall.selector" $ | nindent 4 }}
  ports: {{- include "rollcall.clientPorts" 0 | nindent 4 }}
{{- end }}
{{- if .Values.dns.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rollcall.metadata" (list . (printf "%s-dns" $name)) | nindent 2 }}
spec:
  {{- with .Values.dns.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  selector: {{- include "rollcall.selector" . | nindent 4 }}
  {{- /* A strategic merge patch applies any change of port 53 to the first entry, so the second must stay constant. */}}
  ports:
    - {name: dns, port: 53, targetPort: {{ .Values.dns.port }}}
    - {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}
{{- end }}
