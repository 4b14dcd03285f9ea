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
---
apiVersion: skep.dev/v1
kind: FloatingAddress
metadata: {name: public}
spec: {address: "@FLOATING_ADDRESS@"}
---
apiVersion: skep.dev/v1
kind: Notification
metadata: {name: operator}
spec:
  alerts: true
  url: "@RECEIVER@/alerts"
  heartbeat: {url: "@RECEIVER@/heartbeat", interval: 5s}
