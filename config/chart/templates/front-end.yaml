{{- if .Values.frontEnd.image }}
{{- $name := print .Release.Name "-front-end" -}}
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec:
  selector: { app: {{ $name }} }
  ports: [{ name: http, port: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $name }} }
spec:
  replicas: {{ .Values.frontEnd.replicas }}
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata: { labels: { app: {{ $name }} } }
    spec:
      automountServiceAccountToken: false
      {{- include "actors.podDefaults" . | nindent 6 }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - { topologyKey: {{ . }}, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { app: {{ $name }} } } }
        {{- end }}
      containers:
        - name: front-end
          image: {{ quote .Values.frontEnd.image }}
          env:
            - { name: Actors__Cluster, value: {{ .Values.cluster | default .Release.Name | quote }} }
            - { name: Actors__Seeds__0, value: "{{ .Release.Name }}-peers:4051" }
            - { name: Actors__Tls__Folder, value: /mnt/certs }
            - { name: ASPNETCORE_HTTP_PORTS, value: "8080" }
            {{- range .Values.frontEnd.env }}
            - {{ toJson . }}
            {{- end }}
          ports: [{ containerPort: 8080 }]
          resources: {{ toJson .Values.frontEnd.resources }}
          {{- include "actors.containerSecurity" . | nindent 10 }}
          startupProbe: { httpGet: { port: 8080, path: /healthz/live }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60 }
          livenessProbe: { httpGet: { port: 8080, path: /healthz/live }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { port: 8080, path: /healthz/ready }, periodSeconds: 2, timeoutSeconds: 5 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          volumeMounts:
            - { name: certs, mountPath: /mnt/certs, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: certs, secret: { secretName: {{ $name }}-tls } }
        - { name: tmp, emptyDir: {} }
{{- end }}
