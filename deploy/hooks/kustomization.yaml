# Adds Rollcall's hooks to the first container of each Deployment with the label rollcall/hooks=enabled.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # A patch finds a container only by its name, so the container has that of the patch meanwhile.
  - target: {kind: Deployment, labelSelector: rollcall/hooks=enabled}
    patch: |
      - {op: move, from: /spec/template/spec/containers/0/name, path: /metadata/labels/rollcall-container}
      - {op: add, path: /spec/template/spec/containers/0/name, value: your-container}
  - target: {kind: Deployment, labelSelector: rollcall/hooks=enabled}
    path: patch.yaml
  - target: {kind: Deployment, labelSelector: rollcall/hooks=enabled}
    patch: |
      - {op: move, from: /metadata/labels/rollcall-container, path: /spec/template/spec/containers/0/name}
