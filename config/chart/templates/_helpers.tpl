{{/* As a subchart, it shares the release's name with its parent. */}}
{{- define "actors.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* Refuses values that cannot work together. */}}
{{- define "actors.check" -}}
{{- $backup := .Values.backup }}
{{- if not .Values.image }}{{ fail "image is missing: add --set image=REGISTRY/NAME:TAG" }}{{ end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,34}$" (include "actors.name" .)) }}
{{- fail "the release's name, or fullnameOverride, must begin with a letter, and have at most 35 letters, digits and hyphens" }}
{{- end }}
{{- if and .Values.shrinkFrom (le (int .Values.shrinkFrom) (int .Values.nodes)) }}
{{- fail "shrinkFrom must be above nodes: remove it after a shrink" }}
{{- end }}
{{- if gt (len (compact (list $backup.s3 $backup.volume.size $backup.volume.claim))) 1 }}
{{- fail "backups have one target: set only one of backup.s3, backup.volume.size and backup.volume.claim" }}
{{- end }}
{{- if and $backup.volume.makeWritable (not (include "actors.backupClaim" .)) }}
{{- fail "backup.volume.makeWritable needs backup.volume.size or backup.volume.claim" }}
{{- end }}
{{- if and .Values.restore.s3 .Values.restore.claim }}{{ fail "set only one of restore.s3 and restore.claim" }}{{ end }}
{{- if and .Values.restore.time (not (include "actors.restoreFrom" .)) }}{{ fail "restore.time needs restore.s3 or restore.claim" }}{{ end }}
{{- end }}

{{/* Refuses values that a cluster cannot change. 'helm template' sees no cluster, so it checks nothing. */}}
{{- define "actors.checkUnchanged" -}}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print (include "actors.name" .) "-cluster") }}
{{- $cluster := dig "data" "cluster" "" $record }}
{{- if and $cluster (ne $cluster (include "actors.cluster" .)) }}
{{- fail (print "cluster cannot change, because the volumes have its name: set cluster=" $cluster) }}
{{- end }}
{{- $disk := dig "metadata" "annotations" "actors/disk" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "actors.name" .)) }}
{{- if and $disk (ne $disk (include "actors.disk" .)) }}
{{- fail (print "disk cannot change in a StatefulSet: set " $disk ", and edit the claims to enlarge the disks") }}
{{- end }}
{{- end }}

{{- define "actors.cluster" -}}
{{ .Values.cluster | default (include "actors.name" .) }}
{{- end }}

{{- define "actors.disk" -}}
disk.size={{ .Values.disk.size }},disk.storageClass={{ .Values.disk.storageClass }}
{{- end }}

{{- define "actors.backupClaim" -}}
{{ if .Values.backup.volume.size }}{{ include "actors.name" . }}-backups{{ else }}{{ .Values.backup.volume.claim }}{{ end }}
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
{{ include "actors.name" . }}-roll-out-{{ .Release.Revision }}-{{ sha256sum $inputs | trunc 6 }}
{{- end }}

{{/*
The values of one kind of pod, as JSON: the chart's own, below the common ones, below those of that kind.
It takes the root, the values of the kind, and the chart's annotations for it.
*/}}
{{- define "actors.podValues" -}}
{{- $pod := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .root.Values.assignedUser }}{{ $pod = merge $pod (dict "runAsUser" 1654 "fsGroup" 1654) }}{{ end }}
{{- $container := dict "readOnlyRootFilesystem" true "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) }}
{{- $all := dict "podSecurityContext" $pod "securityContext" $container "podLabels" dict "podAnnotations" .annotations }}
{{- range list .root.Values (.kind | default dict) }}
{{- $given := pick . "podLabels" "podAnnotations" "podSecurityContext" "securityContext" "priorityClassName" "volumes" "volumeMounts" }}
{{- range $key, $value := $given }}
{{- if $value }}{{ $all = mergeOverwrite $all (dict $key (deepCopy $value)) }}{{ end }}
{{- end }}
{{- end }}
{{- if hasKey $all.podLabels "app" }}{{ fail "the chart selects its pods by the label app: remove it from podLabels" }}{{ end }}
{{- toJson $all }}
{{- end }}

{{/* The nodes have their own TLS, and must see a peer's port close. So they bypass the proxies of Istio and Linkerd. */}}
{{- define "actors.meshBypass" -}}
traffic.sidecar.istio.io/excludeOutboundPorts: "4051,4052"
config.linkerd.io/skip-outbound-ports: "4051,4052"
{{- if .listens }}
traffic.sidecar.istio.io/excludeInboundPorts: "4051,4052,8081"
config.linkerd.io/skip-inbound-ports: "4051,4052,8081"
{{- end }}
{{- end }}

{{/* A map whose values must be texts. */}}
{{- define "actors.texts" -}}
{{- range $key, $value := . }}
{{ quote $key }}: {{ quote $value }}
{{- end }}
{{- end }}

{{/* More items of a list. */}}
{{- define "actors.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* What all pods share. It takes the root and the pod's values. By default, all pods pass the level restricted. */}}
{{- define "actors.podDefaults" -}}
securityContext: {{ toJson .own.podSecurityContext }}
enableServiceLinks: false
{{- with .own.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .root.Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .root.Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "actors.toolResources" -}}
resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 256Mi } }
{{- end }}
