{{/* Refuses values that cannot work together. */}}
{{- define "actors.check" -}}
{{- $backup := .Values.backup }}
{{- if not .Values.image }}{{ fail "image is missing: add --set image=REGISTRY/NAME:TAG" }}{{ end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,34}$" .Release.Name) }}
{{- fail "the release's name must begin with a letter, and have at most 35 letters, digits and hyphens" }}
{{- end }}
{{- if and .Values.shrinkFrom (le (int .Values.shrinkFrom) (int .Values.nodes)) }}
{{- fail "shrinkFrom must be above nodes: remove it after a shrink" }}
{{- end }}
{{- if gt (len (compact (list $backup.s3 $backup.volume.size $backup.volume.claim))) 1 }}
{{- fail "backups have one target: set only one of backup.s3, backup.volume.size and backup.volume.claim" }}
{{- end }}
{{- if and .Values.restore.s3 .Values.restore.claim }}{{ fail "set only one of restore.s3 and restore.claim" }}{{ end }}
{{- if and .Values.restore.time (not (include "actors.restoreFrom" .)) }}{{ fail "restore.time needs restore.s3 or restore.claim" }}{{ end }}
{{- end }}

{{/* Refuses values that a cluster cannot change. 'helm template' sees no cluster, so it checks nothing. */}}
{{- define "actors.checkUnchanged" -}}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-cluster") }}
{{- $cluster := dig "data" "cluster" "" $record }}
{{- if and $cluster (ne $cluster (include "actors.cluster" .)) }}
{{- fail (print "cluster cannot change, because the volumes have its name: set cluster=" $cluster) }}
{{- end }}
{{- $disk := dig "metadata" "annotations" "actors/disk" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
{{- if and $disk (ne $disk (include "actors.disk" .)) }}
{{- fail (print "disk cannot change in a StatefulSet: set " $disk ", and edit the claims to enlarge the disks") }}
{{- end }}
{{- end }}

{{- define "actors.cluster" -}}
{{ .Values.cluster | default .Release.Name }}
{{- end }}

{{- define "actors.disk" -}}
disk.size={{ .Values.disk.size }},disk.storageClass={{ .Values.disk.storageClass }}
{{- end }}

{{- define "actors.backupClaim" -}}
{{ if .Values.backup.volume.size }}{{ .Release.Name }}-backups{{ else }}{{ .Values.backup.volume.claim }}{{ end }}
{{- end }}

{{- define "actors.backupTo" -}}
{{ if include "actors.backupClaim" . }}/mnt/backups{{ else }}{{ .Values.backup.s3 }}{{ end }}
{{- end }}

{{/* A pod cannot name one claim twice. */}}
{{- define "actors.restoreFrom" -}}
{{- if not .Values.restore.claim }}{{ .Values.restore.s3 }}
{{- else if eq .Values.restore.claim (include "actors.backupClaim" .) }}/mnt/backups
{{- else }}/mnt/restore
{{- end }}
{{- end }}

{{- define "actors.hasKey" -}}
{{ if and .Values.backup.encrypt (or (include "actors.backupTo" .) (include "actors.restoreFrom" .)) }}yes{{ end }}
{{- end }}

{{/* A Job cannot change and runs once. So each revision has its own, and so has each other rendering. */}}
{{- define "actors.job" -}}
{{- $inputs := print (toJson .Values) .Chart.Version (include "actors.pod" .) -}}
{{ .Release.Name }}-roll-out-{{ .Release.Revision }}-{{ sha256sum $inputs | trunc 6 }}
{{- end }}

{{/* What all pods share. With the next one, it passes the level restricted. */}}
{{- define "actors.podDefaults" -}}
securityContext:
  runAsNonRoot: true
  runAsUser: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
enableServiceLinks: false
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "actors.containerSecurity" -}}
securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
{{- end }}

{{- define "actors.toolResources" -}}
resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 256Mi } }
{{- end }}
