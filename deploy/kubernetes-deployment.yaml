# Nodes without volumes, which keep their keys and messages in one PostgreSQL database.
# You can scale them to any number, including zero. See docs/deploying.md.
# Create the secret with the connection string first:
#   kubectl create secret generic gossip-database --from-file=connection-string
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gossip-seats
  labels: { app: gossip-seats }
spec:
  replicas: 3
  # Any strategy is safe. Each additional pod during a deployment needs one more seat.
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app: gossip-seats }
  template:
    metadata:
      labels: { app: gossip-seats }
    spec:
      automountServiceAccountToken: false
      # This is longer than times.stop-timeout, so that the node can shut down cleanly.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 7700
        runAsGroup: 7700
        fsGroup: 7700
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: gossip
          image: gossip:0.7.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: GOSSIP_SHARED_DATABASE
              valueFrom: { secretKeyRef: { name: gossip-database, key: connection-string } }
            - { name: GOSSIP_NETWORK, value: production }
            - { name: GOSSIP_TOPICS, value: news }
            - { name: GOSSIP_NODE_NAME, value: "$(POD_NAME)" }
            # The database has the secret, so the one that the image would create is not needed.
            - { name: GOSSIP_MEMBER_SECRET_FILE, value: none }
          # The pods find each other's addresses in the database, so they need no service.
          ports:
            - { name: peers, containerPort: 7700 }
          readinessProbe:
            exec: { command: [gossip, status] }
            periodSeconds: 30
            timeoutSeconds: 10
          # Exit code 3 means that the node did not respond. A restart fixes no other failure.
          livenessProbe:
            exec: { command: [sh, -c, "gossip status || [ $? -ne 3 ]"] }
            periodSeconds: 60
            timeoutSeconds: 10
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: scratch, mountPath: /var/lib/gossip }
            - { name: scratch, mountPath: /tmp, subPath: tmp }
      volumes:
        # Nothing in it has to outlast the pod.
        - name: scratch
          emptyDir: {}
