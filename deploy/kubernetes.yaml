# Three nodes, each with its own volume, that find each other by DNS name.
# See docs/reference/installing.md.
# Only nodes that have the member secret can connect. Create it first:
#   kubectl create secret generic gossip --from-literal=member.secret="$(openssl rand -base64 32)"
apiVersion: v1
kind: Service
metadata:
  name: gossip
  labels: { app: gossip }
spec:
  # The name of a headless service stands for the addresses of all its pods.
  clusterIP: None
  # A node that is not ready yet must be able to find the others.
  publishNotReadyAddresses: true
  selector: { app: gossip }
  ports:
    - { name: peers, port: 7700 }
---
# Draining machines evicts one pod at a time, and waits until it is ready again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gossip
  labels: { app: gossip }
spec:
  maxUnavailable: 1
  # Otherwise pods that never become ready could block a drain. This needs Kubernetes 1.27.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: gossip }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gossip
  labels: { app: gossip }
spec:
  replicas: 3
  serviceName: gossip
  # The nodes can start in any order.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: gossip }
  template:
    metadata:
      labels: { app: gossip }
    spec:
      automountServiceAccountToken: false
      # This is longer than times.stop-timeout, so that the node can shut down cleanly.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 7700
        runAsGroup: 7700
        fsGroup: 7700
        # Otherwise each start makes the node key readable by the group, and the node refuses it.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: gossip
          image: gossip:0.7.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: GOSSIP_BOOTSTRAP, value: "gossip:7700" }
            - { name: GOSSIP_NETWORK, value: production }
            - { name: GOSSIP_TOPICS, value: news }
            - { name: GOSSIP_NODE_NAME, value: "$(POD_NAME)" }
            - { name: GOSSIP_MEMBER_SECRET_FILE, value: /etc/gossip/member/member.secret }
            # Replication does not need the Akka cluster. See docs/reference/networking.md.
            - { name: GOSSIP_CLUSTER, value: "false" }
          ports:
            - { name: peers, containerPort: 7700 }
          # The API listens on loopback, so probes run inside the container (0.4 CPU-seconds each).
          # kubernetes-api.yaml opens the API with tokens and TLS, and replaces these probes.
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
            - { name: data, mountPath: /var/lib/gossip }
            - { name: secret, mountPath: /etc/gossip/member, readOnly: true }
      volumes:
        # The files belong to root and the fsGroup. The node refuses the default mode, 0644.
        - name: secret
          secret: { secretName: gossip, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
