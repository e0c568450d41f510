{{- if .Values.certManager }}
{{- $name := include "actors.name" . -}}
# The authority serves only this cluster, because its certificates give access to all data.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: {{ $name }}-self-signed }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-authority
  # cert-manager may delete a secret with its Certificate.
  annotations: { helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false" }
spec:
  isCA: true
  commonName: {{ $name }} authority
  secretName: {{ $name }}-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, rotationPolicy: Never }
  issuerRef: { name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: {{ $name }}-authority }
spec: { ca: { secretName: {{ $name }}-authority } }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: {{ quote $name }} }
spec:
  secretName: {{ $name }}-tls
  dnsNames:
    {{- range $service := list $name (print $name "-peers") (print "*." $name "-peers") }}
    - {{ quote $service }}
    {{- range list "" ".svc" ".svc.cluster.local" }}
    - "{{ $service }}.{{ $.Release.Namespace }}{{ . }}"
    {{- end }}
    {{- end }}
    - localhost
  usages: [digital signature, server auth, client auth]
  renewBefore: 840h                   # 35 days, before the nodes warn
  privateKey: { algorithm: ECDSA }
  issuerRef: { name: {{ $name }}-authority }
{{- if .Values.frontEnd.image }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: {{ $name }}-front-end }
spec:
  secretName: {{ $name }}-front-end-tls
  commonName: front-end
  subject: { organizationalUnits: [actors-calls-only] }
  usages: [digital signature, client auth]
  renewBefore: 840h
  privateKey: { algorithm: ECDSA }
  issuerRef: { name: {{ $name }}-authority }
{{- end }}
{{- end }}
