{{- if .Values.frontEnd.image }}
{{- $bypass := include "actors.meshBypass" (dict "listens" false) | fromYaml }}
{{- $own := include "actors.podValues" (dict "root" . "kind" .Values.frontEnd "annotations" $bypass) | fromJson }}
{{- $name := print (include "actors.name" .) "-front-end" -}}
apiVersion: v1
kind: Service
metadata: { name: {{ quote $name }} }
spec:
  selector: { app: {{ quote $name }} }
  ports: [{ name: http, port: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ quote $name }} }
spec:
  replicas: {{ .Values.frontEnd.replicas }}
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  selector: { matchLabels: { app: {{ quote $name }} } }
  template:
    metadata:
      labels:
        app: {{ quote $name }}
        {{- with $own.podLabels }}{{ include "actors.texts" . | trim | nindent 8 }}{{ end }}
      annotations:
        {{- with $own.podAnnotations }}{{ include "actors.texts" . | trim | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      {{- include "actors.podDefaults" (dict "root" . "own" $own) | nindent 6 }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - { topologyKey: {{ . }}, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { app: {{ quote $name }} } } }
        {{- end }}
      containers:
        - name: front-end
          image: {{ quote .Values.frontEnd.image }}
          env:
            - { name: Actors__Cluster, value: {{ .Values.cluster | default (include "actors.name" .) | quote }} }
            - { name: Actors__Seeds__0, value: "{{ include "actors.name" . }}-peers:4051" }
            - { name: Actors__Tls__Folder, value: /mnt/certs }
            - { name: ASPNETCORE_HTTP_PORTS, value: "8080" }
            {{- range .Values.frontEnd.env }}
            - {{ toJson . }}
            {{- end }}
          ports: [{ containerPort: 8080 }]
          resources: {{ toJson .Values.frontEnd.resources }}
          securityContext: {{ toJson $own.securityContext }}
          startupProbe: { httpGet: { port: 8080, path: /healthz/live }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60 }
          livenessProbe: { httpGet: { port: 8080, path: /healthz/live }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { port: 8080, path: /healthz/ready }, periodSeconds: 2, timeoutSeconds: 5 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          volumeMounts:
            - { name: certs, mountPath: /mnt/certs, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- with $own.volumeMounts }}{{ include "actors.items" . | trim | nindent 12 }}{{ end }}
      volumes:
        - { name: certs, secret: { secretName: {{ $name }}-tls } }
        - { name: tmp, emptyDir: {} }
        {{- with $own.volumes }}{{ include "actors.items" . | trim | nindent 8 }}{{ end }}
{{- end }}
