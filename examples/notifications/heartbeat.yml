# Requests a URL every minute, so that an outside monitor notices when the cluster has no leader.
apiVersion: skep.dev/v1
kind: Notification
metadata:
  name: heartbeat
spec:
  heartbeat:
    url: "{{secret:heartbeat-url}}"
