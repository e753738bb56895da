# The nodes of kubernetes.yaml with the HTTP API open to other pods.
# See docs/reference/installing.md.
#   kubectl apply -k deploy
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - kubernetes.yaml
  - kubernetes-api-service.yaml
patches:
  - path: kubernetes-api.yaml
