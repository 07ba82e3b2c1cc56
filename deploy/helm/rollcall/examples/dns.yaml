# DNS for programs without an SDK.
dns:
  enabled: true
  namespaces: [public, shop]
