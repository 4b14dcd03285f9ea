# Opens and resolves incidents in PagerDuty or a compatible service.
apiVersion: skep.dev/v1
kind: Notification
metadata:
  name: paging
spec:
  alerts: true
  url: https://events.pagerduty.com/v2/enqueue
  body:
    routing_key: "{{secret:pager-key}}"
    event_action: "{{action}}"
    dedup_key: "{{id}}"
    payload:
      summary: "{{summary}}"
      source: skep
      severity: critical
      timestamp: "{{at}}"
      custom_details:
        message: "{{text}}"
