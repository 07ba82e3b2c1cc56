# Three nodes. docs/operate/kubernetes.md explains the settings.
apiVersion: v1
kind: Service
metadata:
  name: rollcall-peers
  labels: {app: rollcall}
spec:
  clusterIP: None
  # Nodes find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: rollcall}
  ports:
    - {name: http, port: 8848}
    - {name: grpc, port: 9848, appProtocol: tcp}
    - {name: peer, port: 9849}
    - {name: raft, port: 7848}
    - {name: gossip, port: 7847}
    - {name: gossip-udp, port: 7847, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata:
  name: rollcall
  labels: {app: rollcall}
spec:
  selector: {app: rollcall}
  ports:
    - {name: http, port: 8848}
    - {name: grpc, port: 9848, appProtocol: tcp}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rollcall
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: rollcall}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: rollcall
data:
  bootstrap-expect: "3" # keep it equal to replicas
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rollcall
  labels: {app: rollcall}
spec:
  serviceName: rollcall-peers
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: rollcall}
  template:
    metadata:
      labels: {app: rollcall}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 3630
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: rollcall}
      containers:
        - name: rollcall
          image: rollcall:dev # change it to the name in your registry
          args: ["server"]
          env:
            - name: ROLLCALL_NODE
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: ROLLCALL_ADVERTISE
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: ROLLCALL_CLUSTER
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: ROLLCALL_REPLICAS_FILE, value: /replicas/bootstrap-expect}
            - {name: ROLLCALL_BIND, value: "0.0.0.0"}
            - {name: ROLLCALL_DATA_DIR, value: /data}
            - name: ROLLCALL_BOOTSTRAP_EXPECT
              valueFrom: {configMapKeyRef: {name: rollcall, key: bootstrap-expect}}
            - {name: ROLLCALL_JOIN, value: "rollcall-peers:7847"}
            - {name: ROLLCALL_SECRET_FILE, value: /secret/secret}
            - {name: ROLLCALL_SHUTDOWN_TIMEOUT, value: 25s}
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          ports:
            - {name: http, containerPort: 8848}
            - {name: grpc, containerPort: 9848}
            - {name: peer, containerPort: 9849}
            - {name: raft, containerPort: 7848}
            - {name: gossip, containerPort: 7847}
            - {name: gossip-udp, containerPort: 7847, protocol: UDP}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 1
            failureThreshold: 60
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: replicas, mountPath: /replicas, readOnly: true}
      volumes:
        - name: secret
          secret: {secretName: rollcall, defaultMode: 0440}
        - name: replicas
          configMap: {name: rollcall}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
