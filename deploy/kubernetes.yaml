# Three nodes, each with a disk of its own, that find each other by name: see docs/installing.md.
apiVersion: v1
kind: Service
metadata:
  name: gossip
  labels: { app: gossip }
spec:
  # Headless: it gives each pod a name, gossip-0.gossip, that stays when its IP address changes.
  clusterIP: None
  # A node that is not ready yet must find the others.
  publishNotReadyAddresses: true
  selector: { app: gossip }
  ports:
    - { name: peers, port: 7700 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gossip
  labels: { app: gossip }
spec:
  replicas: 3
  serviceName: gossip
  # No node needs another to start.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: gossip }
  template:
    metadata:
      labels: { app: gossip }
    spec:
      automountServiceAccountToken: false
      # More than times.stop-timeout, so that a node may finish what it writes.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 7700
        runAsGroup: 7700
        fsGroup: 7700
        # Else each start opens the node's key to the group, and a node refuses such a key.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: gossip
          image: gossip:0.2.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: GOSSIP_ADVERTISE, value: "$(POD_NAME).gossip:7700" }
            - { name: GOSSIP_BOOTSTRAP, value: "gossip-0.gossip:7700,gossip-1.gossip:7700" }
            - { name: GOSSIP_NETWORK, value: production }
            - { name: GOSSIP_TOPICS, value: news }
            # The Akka cluster needs a secret, and nothing here needs the cluster: see docs/akka.md.
            - { name: GOSSIP_CLUSTER, value: "false" }
          ports:
            - { name: peers, containerPort: 7700 }
          # The API listens on loopback, so probes ask from inside: 0.4 s of a core each time.
          readinessProbe:
            exec: { command: [gossip, status] }
            periodSeconds: 30
            timeoutSeconds: 10
          # Exit code 3: no answer. Whatever else a node says, a restart does not mend it.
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
            - { name: data, mountPath: /var/lib/gossip }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
