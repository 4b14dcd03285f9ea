# Cluster-wide settings. Settings that are omitted keep their current values.
apiVersion: skep.dev/v1
kind: Cluster
metadata:
  name: default
spec:
  heartbeatPeriod: 1s
  missedHeartbeats: 3
  taskHistoryLimit: 5
