# The hook of release 0.7.0, which applications may still have. Its image needs sh, curl and sleep.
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
      # The hook takes up to 70 seconds. The rest is for the shutdown of the application.
      terminationGracePeriodSeconds: 100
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
                # The pod ends anyway, so the drain is forced. The sleep outlasts the caches of callers, also of those
                # that the nodes cannot detect: 35 seconds in Spring Cloud, by default.
                command:
                  - sh
                  - -c
                  - >-
                    curl -fsS --max-time 30 -X POST -H "Authorization: Bearer $ROLLCALL_TOKEN"
                    "http://$ROLLCALL_SERVER/rollcall/v1/instances/drain?address=$POD_IP&force=true&wait=20s&settle=0s";
                    status=$?; sleep 40; exit $status
