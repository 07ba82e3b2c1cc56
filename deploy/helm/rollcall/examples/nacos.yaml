# In the place of Nacos: clients keep their addresses, nacos-0.nacos-headless included.
# Services and a StatefulSet of Nacos with these names must be gone from the namespace.
fullnameOverride: nacos
peerService: nacos-headless # nacos-hs after the Nacos Helm chart
nacosServices: [nacos, nacos-cs, nacos-headless, nacos-hs]
settings:
  # Serves clients also without credentials; administration needs them. Remove it when `rollcall auth report` is empty.
  auth: observe-clients
