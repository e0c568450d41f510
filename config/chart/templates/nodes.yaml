{{- include "actors.check" . }}
{{- include "actors.checkUnchanged" . }}
{{- $name := include "actors.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $name }}
  {{- with .Values.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
# Finds the nodes, also before they are ready: they need each other to become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: { app: {{ quote $name }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: {{ quote $name }} }
  ports: [{ name: akka, port: 4051 }, { name: https, port: 8081 }]
---
apiVersion: v1
kind: Service
metadata: { name: {{ quote $name }} }
spec:
  selector: { app: {{ quote $name }} }
  ports: [{{ if .Values.application }}{ name: http, port: 8080 }, {{ end }}{ name: https, port: 8081 }]
---
# The drain of machines takes one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: {{ quote $name }} }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ quote $name }} } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  annotations:
    actors/roll-out: {{ include "actors.job" . }}
    actors/cluster: {{ include "actors.cluster" . | quote }}
    actors/disk: {{ include "actors.disk" . | quote }}
spec:
  # A StatefulSet knows no quorums. So the job replaces its pods, and sets 'replicas'. Never write that field here.
  updateStrategy: { type: OnDelete }
  podManagementPolicy: Parallel       # the first pod alone would never become ready
  serviceName: {{ $name }}-peers
  selector: { matchLabels: { app: {{ quote $name }} } }
  template:
    {{- include "actors.pod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ quote .Values.disk.size }} } }
        {{- with .Values.disk.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- with .Values.backup.volume }}
{{- if .size }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-backups
  annotations: { helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false" }
spec:
  accessModes: [ReadWriteMany]
  resources: { requests: { storage: {{ quote .size }} } }
  {{- with .storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}
{{- if .Values.zoneFromLabels }}
{{- $role := printf "actors:%s:%s:zone" .Release.Namespace $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: {{ quote $role }} }
rules: [{ apiGroups: [""], resources: [nodes], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: {{ quote $role }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }} }
subjects: [{ kind: ServiceAccount, name: {{ quote $name }}, namespace: {{ quote .Release.Namespace }} }]
{{- end }}
