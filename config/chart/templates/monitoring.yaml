{{- if .Values.monitoring.enabled }}
{{- $name := include "actors.name" . -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector: { matchLabels: { app: {{ quote $name }} } }       # the Service with all pods, ready or not
  endpoints:
    - port: https
      scheme: https
      tlsConfig: { serverName: {{ quote $name }}, ca: { secret: { name: {{ $name }}-tls, key: ca.crt } } }
      authorization: { credentials: { name: {{ $name }}-tokens, key: metrics } }
      # The alarms take a job for a cluster.
      relabelings: [{ targetLabel: job, replacement: "{{ .Release.Namespace }}/{{ $name }}" }]
{{- if .Values.monitoring.alarms }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ quote $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  groups:
    {{- (.Files.Get "alarms.yml" | fromYaml).groups | required "alarms.yml in the chart has no rules" | toYaml | nindent 4 }}
{{- end }}
{{- end }}
