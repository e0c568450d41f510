# An application of client nodes, in an Akka cluster of their own. The image has the sample docs/samples/Actors.Carts.
# Its pods find each other by DNS, and a lease chooses the one that may bootstrap their Akka cluster.
# Each shard has a lease too, so no cart runs twice. The sample's own routes have no login.
apiVersion: v1
kind: ConfigMap
metadata: { name: carts }
data:
  carts.conf: |
    actors {
      cluster = shop
      seeds = ["store-peers:4051"]
      tls.folder = /mnt/certs
    }
    carts { host = ${POD_IP}, peers = carts-peers }
---
apiVersion: v1
kind: Service
metadata: { name: carts-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: carts }
  ports: [{ name: akka, port: 4053 }]
---
apiVersion: v1
kind: Service
metadata: { name: carts }
spec:
  selector: { app: carts }
  ports: [{ name: http, port: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: carts }
spec:
  replicas: 2
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  selector: { matchLabels: { app: carts } }
  template:
    metadata: { labels: { app: carts } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: { runAsNonRoot: true, runAsUser: 1654, fsGroup: 1654, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: carts
          image: actors-carts:0.5.0
          args: [--pod, /mnt/config/carts.conf]
          env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
          ports: [{ containerPort: 4053 }, { containerPort: 8080 }]
          resources: { requests: { cpu: 250m, memory: 512Mi }, limits: { memory: 512Mi } }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { port: 8080, path: /healthz/live }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60 }
          livenessProbe: { httpGet: { port: 8080, path: /healthz/live }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { port: 8080, path: /healthz/serving }, periodSeconds: 2, timeoutSeconds: 5 }
          lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }      # until the Service has stopped sending to the pod
          volumeMounts:
            - { name: config, mountPath: /mnt/config, readOnly: true }
            - { name: certs, mountPath: /mnt/certs, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: carts } }
        - { name: certs, projected: { sources: [{ secret: { name: carts-tls } }] } }
        - { name: tmp, emptyDir: {} }
