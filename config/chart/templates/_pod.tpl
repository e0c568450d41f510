{{/* The pod of a node. */}}
{{- define "actors.pod" -}}
{{- $name := include "actors.name" . }}
{{- $bypass := include "actors.meshBypass" (dict "listens" true) | fromYaml }}
{{- $own := include "actors.podValues" (dict "root" . "annotations" $bypass) | fromJson }}
{{- $hasRestoreVolume := eq (include "actors.restoreFrom" .) "/mnt/restore" -}}
metadata:
  labels:
    app: {{ quote $name }}
    {{- with $own.podLabels }}{{ include "actors.texts" . | trim | nindent 4 }}{{ end }}
  annotations:
    # Each pod has its own settings. With a ConfigMap, an old pod that restarts would read those of a bad release.
    actors/settings: |
      {{- include "actors.settings" . | nindent 6 }}
    kubectl.kubernetes.io/default-container: node
    {{- with $own.podAnnotations }}{{ include "actors.texts" . | trim | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ quote $name }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 60
  {{- include "actors.podDefaults" (dict "root" . "own" $own) | nindent 2 }}
  {{- if .Values.onePodPerMachine }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: {{ quote $name }} } } }
  {{- end }}
  # A strict rule would exclude machines without a zone.
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: { matchLabels: { app: {{ quote $name }} } }
  {{- if .Values.zoneFromLabels }}
  initContainers:
    - name: zone
      image: {{ quote .Values.image }}
      command: [actors, kubernetes, zone, $(MACHINE), /mnt/zone/zone.conf]
      env: [{ name: MACHINE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
      {{- include "actors.toolResources" . | nindent 6 }}
      securityContext: {{ toJson $own.securityContext }}
      volumeMounts:
        - { name: zone, mountPath: /mnt/zone }
        - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
  {{- end }}
  containers:
    - name: node
      image: {{ quote .Values.image }}
      {{- if not .Values.application }}
      command: [actors]
      args: [node, --config, /mnt/config/node.conf]
      {{- end }}
      env:
        - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        # The job records it after the first start. Pods with empty disks then never begin a second cluster.
        - { name: CLUSTER_ID, valueFrom: { configMapKeyRef: { name: {{ $name }}-cluster, key: id, optional: true } } }
        - { name: ACTORS_MANAGED_CLUSTER_ID, value: "1" }
        - { name: ACTORS_CERTS, value: /mnt/certs }
        - { name: ACTORS_AT, value: "https://localhost:8081" }
        {{- if .Values.application }}
        - { name: ACTORS_CONFIG, value: /mnt/config/node.conf }
        - { name: ASPNETCORE_HTTP_PORTS, value: "8080" }
        {{- end }}
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
      {{- if or .Values.backup.credentials .Values.envFrom }}
      envFrom:
        {{- with .Values.backup.credentials }}
        - secretRef: { name: {{ quote . }} }
        {{- end }}
        {{- range .Values.envFrom }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
      ports: [{ containerPort: 4051 }, { containerPort: 4052 }, { containerPort: 8081 }{{ if .Values.application }}, { containerPort: 8080 }{{ end }}]
      resources: {{ toJson .Values.resources }}
      securityContext: {{ toJson $own.securityContext }}
      terminationMessagePolicy: FallbackToLogsOnError
      startupProbe:
        { httpGet: { scheme: HTTPS, port: 8081, path: /healthz/live }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150 }
      # It needs no quorum, so an outage restarts no pod.
      livenessProbe: { httpGet: { scheme: HTTPS, port: 8081, path: /healthz/live }, timeoutSeconds: 5, failureThreshold: 6 }
      readinessProbe: { httpGet: { scheme: HTTPS, port: 8081, path: /healthz/serving }, periodSeconds: 2, timeoutSeconds: 5 }
      # The web server stays open until the Services have stopped sending to it.
      lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
      volumeMounts:
        - { name: data, mountPath: /mnt/data }
        - { name: settings, mountPath: /mnt/config, readOnly: true }
        - { name: certs, mountPath: /mnt/certs, readOnly: true }
        - { name: tmp, mountPath: /tmp }
        {{- if .Values.zoneFromLabels }}
        - { name: zone, mountPath: /mnt/zone, readOnly: true }
        {{- end }}
        {{- if include "actors.hasKey" . }}
        - { name: backup-key, mountPath: /mnt/backup-key, readOnly: true }
        {{- end }}
        {{- if include "actors.backupClaim" . }}
        - { name: backups, mountPath: /mnt/backups }
        {{- end }}
        {{- if $hasRestoreVolume }}
        - { name: restore, mountPath: /mnt/restore, readOnly: true }
        {{- end }}
        {{- with $own.volumeMounts }}{{ include "actors.items" . | trim | nindent 8 }}{{ end }}
  volumes:
    # The manifests have a volume "config" of another type, which a take-over would merge with this one.
    - name: settings
      downwardAPI: { items: [{ path: node.conf, fieldRef: { fieldPath: "metadata.annotations['actors/settings']" } }] }
    - name: certs
      projected:
        sources:
          - secret: { name: {{ $name }}-tls }
          - secret: { name: {{ $name }}-token }
          - secret: { name: {{ $name }}-tokens, items: [{ key: tokens, path: tokens }] }
    - { name: tmp, emptyDir: {} }
    {{- if .Values.zoneFromLabels }}
    - { name: zone, emptyDir: {} }
    # Only the init container can talk to Kubernetes.
    - name: account
      projected:
        sources:
          - serviceAccountToken: { path: token, expirationSeconds: 600 }
          - configMap: { name: kube-root-ca.crt }
          - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
    {{- end }}
    {{- if include "actors.hasKey" . }}
    - { name: backup-key, secret: { secretName: {{ $name }}-backup-key } }
    {{- end }}
    {{- with include "actors.backupClaim" . }}
    - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
    {{- end }}
    {{- if $hasRestoreVolume }}
    - { name: restore, persistentVolumeClaim: { claimName: {{ quote .Values.restore.claim }}, readOnly: true } }
    {{- end }}
    {{- with $own.volumes }}{{ include "actors.items" . | trim | nindent 4 }}{{ end }}
{{- end }}
