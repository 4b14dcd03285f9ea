apiVersion: skep.dev/v1
kind: Cluster
metadata: {name: default}
# Four hosts share a few cores, so a node can miss the default number of heartbeats without a fault.
spec: {missedHeartbeats: 8}
---
apiVersion: skep.dev/v1
kind: Ingress
metadata: {name: default}
spec: {image: "@PROXY_IMAGE@"}
