{{- define "actors.settings" -}}
{{- $name := include "actors.name" . }}
{{- $backup := .Values.backup }}
{{- if .Values.zoneFromLabels -}}
include required(file("/mnt/zone/zone.conf"))
{{ end -}}
actors {
  cluster = {{ include "actors.cluster" . | quote }}
  cluster-id = ${?CLUSTER_ID}
  node = ${POD_NAME}
  address = "["${POD_IP}"]:4051"    # for IPv4 and IPv6
  direct.port = 4052
  http { host = "::", port = 8081 }
  data-directory = /mnt/data/node
  tls.folder = /mnt/certs
  seeds = ["{{ $name }}-peers:4051"]
  initial-nodes = [{{ $name }}-0, {{ $name }}-1, {{ $name }}-2]
  {{- if not .Values.application }}
  groups.default { }
  {{- end }}
  {{- with include "actors.backupTo" . }}
  backup.to = {{ quote . }}
  {{- range $key, $value := dict "every" $backup.every "increment-every" $backup.incrementEvery "keep" $backup.keep }}
  {{- if $value }}
  backup.{{ $key }} = {{ quote $value }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- with $backup.endpoint }}
  backup.endpoint = {{ quote . }}
  {{- end }}
  {{- if include "actors.hasKey" . }}
  backup.key-file = /mnt/backup-key/backup.key
  {{- end }}
  {{- with include "actors.restoreFrom" . }}
  restore-from = {{ quote . }}
  {{- end }}
  {{- with .Values.restore.time }}
  restore-time = {{ quote . }}
  {{- end }}
  {{- with .Values.settings }}
  {{- . | trim | nindent 2 }}
  {{- end }}
}
{{- end }}
