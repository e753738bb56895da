# The application has no writable folder, not even /tmp.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: service
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app: service }
  template:
    metadata:
      labels: { app: service }
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: service
          image: container-service:bare
          env:
            - name: Gossip__SharedDatabase
              valueFrom: { secretKeyRef: { name: gossip-database, key: connection-string } }
            - { name: Gossip__Topics__0, value: news }
            - { name: Gossip__Topics__1, value: receipts }
            - { name: Logging__LogLevel__Microsoft.AspNetCore, value: Warning }
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /ready, port: 8080 }
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /alive, port: 8080 }
            timeoutSeconds: 5
          resources:
            limits: { cpu: 500m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
