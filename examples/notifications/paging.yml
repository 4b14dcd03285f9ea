# Sends critical events to PagerDuty or a compatible service.
apiVersion: skep.dev/v1
kind: Notification
metadata:
  name: paging
spec:
  url: https://events.pagerduty.com/v2/enqueue
  reasons: [NodeDown, ManagerUnreachable, UpdatePaused, RollbackPaused, StandbyDegraded]
  body:
    routing_key: "{{secret:pager-key}}"
    event_action: trigger
    dedup_key: "{{kind}}/{{name}}/{{reason}}"
    payload:
      summary: "{{kind}} {{name}}: {{message}}"
      source: "{{name}}"
      severity: critical
      timestamp: "{{at}}"
