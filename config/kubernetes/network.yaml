# Client nodes need only port 4051 of the nodes. HTTP is open to the pods of this namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: store }
spec:
  podSelector: { matchLabels: { app: store } }
  ingress:
    - { from: [{ podSelector: { matchLabels: { app: store } } }], ports: [{ port: 4051 }, { port: 4052 }] }
    - { from: [{ podSelector: { matchLabels: { app: carts } } }], ports: [{ port: 4051 }] }
    - { from: [{ podSelector: {} }], ports: [{ port: 8081 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: carts }
spec:
  podSelector: { matchLabels: { app: carts } }
  ingress:
    - { from: [{ podSelector: { matchLabels: { app: carts } } }], ports: [{ port: 4053 }] }
    - { from: [{ podSelector: {} }], ports: [{ port: 8080 }] }
