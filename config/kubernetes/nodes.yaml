# The nodes with disks. Prefer the chart in config/chart: docs/operate/kubernetes.md says how to move to it.
# These manifests need certificates.yaml, and the secret store-token with the key 'token'. After the first start, set cluster-id.
# Begin a roll-out only while all pods are ready. After a rollback, delete the pods that still have the bad release.
apiVersion: v1
kind: ConfigMap
metadata: { name: store }
data:
  node.conf: |
    actors {
      cluster = shop
      node = ${POD_NAME}
      address = "["${POD_IP}"]:4051"    # for IPv4 and IPv6
      direct.port = 4052
      http { host = "::", port = 8081 }  # also on loopback, for kubectl port-forward
      data-directory = /mnt/data/node
      tls.folder = /mnt/certs
      seeds = ["store-peers:4051"]
      initial-nodes = [store-0, store-1, store-2]    # stays when the number of replicas changes
      groups.default { }
    }
---
# Finds the nodes, also before they are ready: they need each other to become so.
apiVersion: v1
kind: Service
metadata: { name: store-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: store }
  ports: [{ name: akka, port: 4051 }]
---
apiVersion: v1
kind: Service
metadata: { name: store }
spec:
  selector: { app: store }
  ports: [{ name: https, port: 8081 }]
---
# The drain of machines takes one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: store }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: store } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: store }
spec:
  # Change it here, because an apply undoes 'kubectl scale'. Never remove it: the next apply would leave one pod.
  # To shrink, run 'actors nodes decommission' first, and delete the claims of those pods afterwards.
  replicas: 3
  serviceName: store-peers
  podManagementPolicy: Parallel       # the first pod alone would never become ready
  selector: { matchLabels: { app: store } }
  template:
    metadata: { labels: { app: store } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90
      securityContext: { runAsNonRoot: true, runAsUser: 1654, fsGroup: 1654, seccompProfile: { type: RuntimeDefault } }
      affinity:
        podAntiAffinity:              # one pod on a machine, so that its loss takes only one copy of a group
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: store } } }
      containers:
        - name: node
          image: actors-node:0.5.0
          args: [node, --config, /mnt/config/node.conf]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: ACTORS_CERTS, value: /mnt/certs }
            - { name: ACTORS_AT, value: "https://localhost:8081" }
          ports: [{ containerPort: 4051 }, { containerPort: 4052 }, { containerPort: 8081 }]
          resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 1Gi } }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          startupProbe:
            { httpGet: { scheme: HTTPS, port: 8081, path: /healthz/live }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150 }
          # It needs no quorum, so an outage restarts no pod.
          livenessProbe: { httpGet: { scheme: HTTPS, port: 8081, path: /healthz/live }, timeoutSeconds: 5, failureThreshold: 6 }
          # A roll-out stops the next pod only when this one has caught up. A group without a leader holds nothing back.
          readinessProbe: { httpGet: { scheme: HTTPS, port: 8081, path: /healthz/serving }, periodSeconds: 2, timeoutSeconds: 5 }
          lifecycle:
            preStop:
              # Waits while a group needs this node, and leaves 30 s for the stop. It cannot prevent the stop.
              # In the first 5 s, the Services stop sending to the pod.
              exec:
                command:
                  - timeout
                  - "60"
                  - sh
                  - -c
                  - |
                    sleep 5
                    until curl -fsk "https://localhost:8081/healthz/can-stop"; do sleep 1; done
          volumeMounts:
            - { name: data, mountPath: /mnt/data }
            - { name: config, mountPath: /mnt/config, readOnly: true }
            - { name: certs, mountPath: /mnt/certs, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: store } }
        # The secret of cert-manager and the token form one TLS folder.
        - { name: certs, projected: { sources: [{ secret: { name: store-tls } }, { secret: { name: store-token } }] } }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 20Gi } } }
