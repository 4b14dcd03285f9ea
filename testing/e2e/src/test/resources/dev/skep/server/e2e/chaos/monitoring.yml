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
