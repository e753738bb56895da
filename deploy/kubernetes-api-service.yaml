# The address of the HTTP API, which kustomization.yaml adds together with kubernetes-api.yaml.
# Unlike the headless service, it leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: gossip-api
  labels: { app: gossip }
spec:
  selector: { app: gossip }
  # A client stays with one node while that node is ready, so it reads its own writes.
  sessionAffinity: ClientIP
  ports:
    - { name: api, port: 7780, targetPort: api }
