# An application that leaves traffic before it stops; see docs/kubernetes.md. Its image needs sh and curl.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: checkout
spec:
  replicas: 2
  selector:
    matchLabels: {app: checkout}
  template:
    metadata:
      labels: {app: checkout}
    spec:
      # The hook takes up to 20 seconds of these.
      terminationGracePeriodSeconds: 45
      containers:
        - name: checkout
          image: checkout:dev # yours
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: ROLLCALL_SERVER, value: "rollcall:8848"}
            - {name: ROLLCALL_TOKEN, valueFrom: {secretKeyRef: {name: checkout-rollcall, key: token}}}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - >-
                    curl -fsS --max-time 20 -X POST -H "Authorization: Bearer $ROLLCALL_TOKEN"
                    "http://$ROLLCALL_SERVER/rollcall/v1/instances/drain?address=$POD_IP&wait=15s&settle=1s"
