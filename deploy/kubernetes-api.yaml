# A patch for kubernetes.yaml that opens the HTTP API to other pods, with tokens and TLS.
# kustomization.yaml combines both files:
#   kubectl create secret generic gossip-api \
#     --from-file=api.tokens --from-file=api.crt --from-file=api.key
#   kubectl apply -k deploy
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gossip
spec:
  template:
    spec:
      containers:
        - name: gossip
          args: [seed, --api, "0.0.0.0:7780"]
          env:
            - { name: GOSSIP_HTTP_TOKENS, value: /etc/gossip/api/api.tokens }
            - { name: GOSSIP_HTTP_CERTIFICATE, value: /etc/gossip/api/api.crt }
            - { name: GOSSIP_HTTP_CERTIFICATE_KEY, value: /etc/gossip/api/api.key }
          ports:
            - { name: api, containerPort: 7780 }
          # These two routes need no token, and the kubelet does not verify the certificate.
          readinessProbe:
            exec: null
            httpGet: { path: /readyz, port: api, scheme: HTTPS }
            periodSeconds: 10
          livenessProbe:
            exec: null
            httpGet: { path: /healthz, port: api, scheme: HTTPS }
          volumeMounts:
            - { name: api, mountPath: /etc/gossip/api, readOnly: true }
      volumes:
        - name: api
          secret: { secretName: gossip-api, defaultMode: 0440 }
