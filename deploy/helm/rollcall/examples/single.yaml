# One small node, for development. A higher number of replicas later keeps the data.
replicas: 1
resources:
  requests: {cpu: 50m, memory: 256Mi}
  limits: {memory: 256Mi}
