{{- $name := include "actors.name" . }}
{{- $account := print $name "-roll-out" }}
{{- /* With the proxy of a service mesh beside it, the job would never end. */}}
{{- $labels := dict "sidecar.istio.io/inject" "false" }}
{{- $annotations := dict "linkerd.io/inject" "disabled" }}
{{- $kind := mergeOverwrite (dict "podLabels" $labels "podAnnotations" $annotations) (deepCopy (.Values.rollOut | default dict)) }}
{{- $own := include "actors.podValues" (dict "root" . "kind" $kind "annotations" dict) | fromJson }}
{{- /* The rights name the pods, with room for a cluster that is larger than its values say. */}}
{{- $pods := list }}
{{- $claims := list }}
{{- range until (int (max 16 .Values.nodes .Values.shrinkFrom)) }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata: { name: {{ $account }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: {{ $account }} }
rules:
  - { apiGroups: [""], resources: [secrets, configmaps], verbs: [create] }
  - { apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [list] }
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
    resourceNames:
      {{- range list "token" "tokens" "authority" "tls" "front-end-tls" "backup-key" }}
      - {{ $name }}-{{ . }}
      {{- end }}
  - { apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $name }}-cluster] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ quote $name }}] }
  - { apiGroups: [apps], resources: [statefulsets/scale], verbs: [patch], resourceNames: [{{ quote $name }}] }
  - { apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [delete], resourceNames: {{ slice $claims 3 | toJson }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: {{ $account }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }} }
subjects: [{ kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .Release.Namespace }} }]
---
# It is no hook, because a hook may wait for ready pods, or keep the next upgrade from starting.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "actors.job" . }}
  labels: { app: {{ $account }} }
spec:
  backoffLimit: 100
  template:
    metadata:
      labels:
        app: {{ $account }}
        {{- with $own.podLabels }}{{ include "actors.texts" . | trim | nindent 8 }}{{ end }}
      annotations:
        {{- with $own.podAnnotations }}{{ include "actors.texts" . | trim | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $account }}
      restartPolicy: OnFailure
      terminationGracePeriodSeconds: 1
      {{- include "actors.podDefaults" (dict "root" . "own" $own) | nindent 6 }}
      {{- if .Values.backup.volume.makeWritable }}
      # Most shared volumes ignore fsGroup. Each file of a backup is still private to the nodes' user.
      initContainers:
        - name: make-writable
          image: {{ quote .Values.image }}
          command: [chmod, "1777", /mnt/backups]
          {{- include "actors.toolResources" . | nindent 10 }}
          securityContext: {{ merge (dict "runAsUser" 0 "runAsNonRoot" false) (omit $own.securityContext "runAsUser" "runAsNonRoot") | toJson }}
          volumeMounts: [{ name: backups, mountPath: /mnt/backups }]
      {{- end }}
      containers:
        - name: roll-out
          image: {{ quote .Values.image }}
          command: [actors, kubernetes, roll-out, {{ quote $name }}]
          args:
            - --job={{ include "actors.job" . }}
            - --nodes={{ .Values.nodes }}
            {{- with .Values.shrinkFrom }}
            - --shrink-from={{ . }}
            {{- end }}
            {{- if .Values.certManager }}
            - --cert-manager
            {{- end }}
            {{- if .Values.frontEnd.image }}
            - --front-end
            {{- end }}
            {{- if .Values.backup.encrypt }}
            - --backup-key
            {{- end }}
            {{- if include "actors.restoreFrom" . }}
            - --restores
            {{- end }}
          {{- include "actors.toolResources" . | nindent 10 }}
          securityContext: {{ toJson $own.securityContext }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            {{- with $own.volumeMounts }}{{ include "actors.items" . | trim | nindent 12 }}{{ end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- if .Values.backup.volume.makeWritable }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ include "actors.backupClaim" . | quote }} } }
        {{- end }}
        {{- with $own.volumes }}{{ include "actors.items" . | trim | nindent 8 }}{{ end }}
