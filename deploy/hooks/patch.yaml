# Adds Rollcall's hooks to a Deployment; see docs/use/deployments.md. Set the four marked values.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: your-deployment # its name
spec:
  strategy: {rollingUpdate: {maxUnavailable: 0}}
  template:
    spec:
      terminationGracePeriodSeconds: 100
      initContainers:
        - name: rollcall-hooks
          image: rollcall:dev # the name in your registry
          args: [hook, install, /rollcall-hooks]
          volumeMounts: [{name: rollcall-hooks, mountPath: /rollcall-hooks}]
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      containers:
        - name: your-container # its name
          env:
            - {name: ROLLCALL_SERVER, value: "rollcall:8848"} # in another namespace: rollcall.NAMESPACE:8848
            - {name: ROLLCALL_TOKEN_FILE, value: /rollcall-token/token}
            - {name: ROLLCALL_HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
          volumeMounts:
            - {name: rollcall-hooks, mountPath: /rollcall-hooks, readOnly: true}
            - {name: rollcall-token, mountPath: /rollcall-token, readOnly: true}
          lifecycle:
            postStart: {exec: {command: [/rollcall-hooks/rollcall, hook, post-start]}}
            preStop: {exec: {command: [/rollcall-hooks/rollcall, hook, pre-stop]}}
      volumes:
        - {name: rollcall-hooks, emptyDir: {}}
        - name: rollcall-token
          projected: {sources: [{serviceAccountToken: {path: token, audience: rollcall}}]}
