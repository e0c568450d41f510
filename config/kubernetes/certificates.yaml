# Needs cert-manager. The authority serves only this cluster, because each of its certificates gives access to all data.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: store-self-signed }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: store-authority }
spec:
  isCA: true
  commonName: store authority
  secretName: store-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, rotationPolicy: Never }
  issuerRef: { name: store-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: store-authority }
spec: { ca: { secretName: store-authority } }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: store }
spec:
  secretName: store-tls
  dnsNames: ["*.store-peers", store-peers, store, localhost]
  usages: [digital signature, server auth, client auth]
  renewBefore: 840h                   # 35 days, before the nodes warn
  privateKey: { algorithm: ECDSA }
  issuerRef: { name: store-authority }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: carts }
spec:
  secretName: carts-tls
  dnsNames: [carts]
  usages: [digital signature, server auth, client auth]
  renewBefore: 840h
  privateKey: { algorithm: ECDSA }
  issuerRef: { name: store-authority }
