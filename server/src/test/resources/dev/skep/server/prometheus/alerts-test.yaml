# promtool unit tests for the example alerting rules. alerts.yml must be copied to the same directory.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  # Node a is the leader. It keeps running, but Prometheus can no longer reach it.
  - name: only the leader cannot be scraped
    interval: 1m
    input_series:
      - series: up{job="skep", instance="a"}
        values: 1x5 0x20
      - series: skep_store_has_leader{instance="a"}
        values: 1x5 stale
      - series: skep_store_quorum_margin{instance="a"}
        values: 1x5 stale
      - series: skep_store_has_leader{instance="b"}
        values: 1x25
    alert_rule_test:
      - eval_time: 15m
        alertname: NoQuorum
      - eval_time: 10m
        alertname: MetricsMissing
      - eval_time: 11m
        alertname: MetricsMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: skep, instance: a}
            exp_annotations:
              summary: Prometheus cannot scrape node a, so alerts based on its metrics cannot fire.
              action: "If 'skep node ls' shows the node as ready, check metrics-addr in its /etc/skep/skepd.yml and the firewall rules."

  - name: managers without a leader
    interval: 1m
    input_series:
      - series: skep_store_has_leader{instance="b"}
        values: 1x5 0x10
    alert_rule_test:
      - eval_time: 6m
        alertname: NoQuorum
      - eval_time: 7m
        alertname: NoQuorum
        exp_alerts: &noQuorum
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: The cluster has lost quorum. Containers keep running, but the cluster cannot accept changes.
              action: "Run 'skep info' on any manager to see which managers are unreachable."

  - name: no manager exports metrics
    interval: 1m
    input_series:
      - series: skep_store_has_leader{instance="b"}
        values: 1x5 stale
    alert_rule_test:
      - eval_time: 7m
        alertname: NoQuorum
        exp_alerts: *noQuorum

  - name: a stop-first update triggers an alert only when it is stuck
    interval: 1m
    input_series:
      - series: skep_service_replicas_desired{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 3x60
      - series: skep_service_replicas_running{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 3x5 2x60
      - series: skep_service_update_in_progress{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 0x5 1x60
    alert_rule_test:
      - eval_time: 20m
        alertname: BelowReplicas
      - eval_time: 35m
        alertname: LongBelowReplicas
      - eval_time: 36m
        alertname: LongBelowReplicas
        exp_alerts:
          - exp_labels: {severity: warning, stack: shop, service: shop_web}
            exp_annotations:
              summary: Service shop_web has had too few running tasks for 30 minutes (2 running).
              action: "Run 'skep service ps shop_web' to find the cause, and 'skep service inspect --pretty shop_web' to check the update status."

  - name: a service loses a task
    interval: 1m
    input_series:
      - series: skep_service_replicas_desired{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 3x60
      - series: skep_service_replicas_running{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 3x5 2x60
      - series: skep_service_update_in_progress{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 0x60
    alert_rule_test:
      - eval_time: 10m
        alertname: BelowReplicas
      - eval_time: 11m
        alertname: BelowReplicas
        exp_alerts:
          - exp_labels: {severity: warning, stack: shop, service: shop_web}
            exp_annotations:
              summary: Service shop_web has too few running tasks (2 running).
              action: "Run 'skep service ps shop_web' to find the cause."

  - name: a disk fills up
    interval: 1m
    input_series:
      - series: skep_disk_size_bytes{instance="a", disk="state"}
        values: 1000x30
      - series: skep_disk_free_bytes{instance="a", disk="state"}
        values: 300-20x30
    alert_rule_test:
      - eval_time: 15m
        alertname: DiskNearlyFull
      - eval_time: 20m
        alertname: DiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, disk: state}
            exp_annotations:
              summary: The state disk on node a has less than 10% free space.
              action: Free up disk space on the node. A manager with a full disk cannot store changes.

  # The certificate is valid for 100 minutes and is due for renewal when 20 minutes remain.
  - name: a node does not renew its certificate
    interval: 1m
    input_series:
      - series: skep_certificate_start_timestamp_seconds{instance="a", certificate="node"}
        values: 0x100
      - series: skep_certificate_expiry_timestamp_seconds{instance="a", certificate="node"}
        values: 6000x100
      - series: skep_certificate_start_timestamp_seconds{instance="a", certificate="root"}
        values: 0x100
      - series: skep_certificate_expiry_timestamp_seconds{instance="a", certificate="root"}
        values: 630720000x100
    alert_rule_test:
      - eval_time: 85m
        alertname: CertificateNearExpiry
      - eval_time: 92m
        alertname: CertificateNearExpiry
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, certificate: node}
            exp_annotations:
              summary: The node certificate on a expires soon.
              action: Check the skepd log on the node to find out why the certificate was not renewed.

  - name: task failures pause an update
    interval: 1m
    input_series:
      - series: skep_service_update_paused{instance="a", stack="shop", service="shop_web", mode="replicated"}
        values: 0x5 1x5
    alert_rule_test:
      - eval_time: 5m
        alertname: UpdatePaused
      - eval_time: 6m
        alertname: UpdatePaused
        exp_alerts:
          - exp_labels: {severity: warning, stack: shop, service: shop_web}
            exp_annotations:
              summary: The update of service shop_web is paused because of task failures.
              action: "Run 'skep service inspect --pretty shop_web' for details. Fix the cause, or roll back the service."

  - name: a certificate cannot be renewed, and another service is scaled to zero
    interval: 1m
    input_series:
      - series: skep_route_health{route="shop.test", service="shop_web", state="degraded", reason="RenewalFailed"}
        values: 1x15
      - series: skep_route_health{route="wiki.test", service="wiki_web", state="suspended", reason="Suspended"}
        values: 1x20
      - series: skep_route_health{route="blog.test", service="blog_web", state="failed", reason="ScaledToZero"}
        values: 1x15
    alert_rule_test:
      - eval_time: 9m
        alertname: RouteUnhealthy
      - eval_time: 11m
        alertname: RouteUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, route: shop.test, service: shop_web}
            exp_annotations:
              summary: Route shop.test of service shop_web is not ready.
              action: "Run 'skep route ls --service shop_web' to find the cause."

  - name: tasks fail every minute
    interval: 1m
    input_series:
      - series: skep_task_failures_total{instance="a", service="shop_web"}
        values: 0x20 1+1x20
      - series: skep_task_failures_total{instance="a", service="shop_db"}
        values: 0x20 1x20
    alert_rule_test:
      - eval_time: 20m
        alertname: TasksFail
      - eval_time: 35m
        alertname: TasksFail
        exp_alerts:
          - exp_labels: {severity: warning, service: shop_web}
            exp_annotations:
              summary: Tasks of service shop_web are failing repeatedly.
              action: "Run 'skep service ps shop_web' and 'skep logs shop_web' to find the cause."

  - name: the Docker Engine on a node is unavailable
    interval: 1m
    input_series:
      - series: skep_agent_ready{instance="a"}
        values: 1x5 0x5
    alert_rule_test:
      - eval_time: 6m
        alertname: NodeNotReady
      - eval_time: 7m
        alertname: NodeNotReady
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Node a cannot run tasks.
              action: "Check the skepd log on the node. The most common cause is an unresponsive Docker Engine."

  - name: only a degraded standby fires an alert
    interval: 1m
    input_series:
      - series: skep_standby_health{instance="a", volume="new", state="Progressing", reason="StandbyCopying"}
        values: 1x10
      - series: skep_standby_health{instance="a", volume="old", state="Degraded", reason="StandbyStale"}
        values: 1x10
    alert_rule_test:
      - eval_time: 6m
        alertname: StandbyDegraded
        exp_alerts:
          - exp_labels: {severity: warning, volume: old}
            exp_annotations:
              summary: The standby copy of volume old is stale or unavailable.
              action: "Run 'skep volume inspect --pretty old' to see the cause."

  - name: problems of floating addresses fire alerts, but a move does not
    interval: 1m
    input_series:
      - series: skep_floatingaddress_health{name="good", state="Healthy", reason="Held"}
        values: 1x10
      - series: skep_floatingaddress_health{name="lost", state="Degraded", reason="NoHolder"}
        values: 1x10
      - series: skep_floatingaddress_health{name="alone", state="Degraded", reason="FailoverUnavailable"}
        values: 1x10
      - series: skep_floatingaddress_held{name="good", instance="a"}
        values: 1x5 0x4
      - series: skep_floatingaddress_held{name="good", instance="b"}
        values: 0x6 1x3
      - series: skep_floatingaddress_held{name="split", instance="a"}
        values: 1x10
      - series: skep_floatingaddress_held{name="split", instance="b"}
        values: 1x10
    alert_rule_test:
      - eval_time: 6m
        alertname: FloatingAddressUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, name: lost}
            exp_annotations:
              summary: Clients may not reach the cluster through floating address lost.
              action: "Run 'skep describe floatingaddress lost' to see the state of each node."
      - eval_time: 6m
        alertname: FloatingAddressDegraded
        exp_alerts:
          - exp_labels: {severity: warning, name: alone}
            exp_annotations:
              summary: Floating address alone needs attention.
              action: "Run 'skep describe floatingaddress alone' to see the state of each node."
      - eval_time: 6m
        alertname: FloatingAddressHolders
        exp_alerts:
          - exp_labels: {severity: critical, name: split}
            exp_annotations:
              summary: Floating address split does not have exactly one holder among the scraped nodes.
              action: "Run 'skep describe floatingaddress split' to see the state of each node."
