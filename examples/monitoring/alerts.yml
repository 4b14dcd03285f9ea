# Prometheus alerting rules. Metrics that only the leader exports use max(), so alerts survive a leader change.
groups:
  - name: managers
    rules:
      - alert: NoQuorum
        expr: |
          max(skep_store_has_leader) == 0
            or absent(skep_store_has_leader)
            or max(skep_store_quorum_margin) < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster has lost quorum. Containers keep running, but the cluster cannot accept changes.
          action: "Run 'skep info' on any manager to see which managers are unreachable."

      - alert: QuorumMargin
        expr: max(skep_store_quorum_margin) < 1 and max(skep_store_managers) > 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster will lose quorum if one more manager fails.
          action: "Run 'skep node ls' to find the unreachable manager. Restore it, or demote it and promote another node."

  - name: services
    rules:
      - alert: BelowReplicas
        expr: |
          max by (stack, service) (skep_service_replicas_running{mode!~".*job"})
            < max by (stack, service) (skep_service_replicas_desired{mode!~".*job"})
            unless on (stack, service)
              max by (stack, service) (skep_service_update_in_progress) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Service {{ $labels.service }} has too few running tasks ({{ $value }} running)."
          action: "Run 'skep service ps {{ $labels.service }}' to find the cause."

      # BelowReplicas ignores services that are being updated. This alert also catches updates that are stuck.
      - alert: LongBelowReplicas
        expr: |
          max by (stack, service) (skep_service_replicas_running{mode!~".*job"})
            < max by (stack, service) (skep_service_replicas_desired{mode!~".*job"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Service {{ $labels.service }} has had too few running tasks for 30 minutes ({{ $value }} running)."
          action: "Run 'skep service ps {{ $labels.service }}' to find the cause, and 'skep service inspect --pretty {{ $labels.service }}' to check the update status."

      - alert: UpdatePaused
        expr: max by (stack, service) (skep_service_update_paused) == 1
        labels: {severity: warning}
        annotations:
          summary: "The update of service {{ $labels.service }} is paused because of task failures."
          action: "Run 'skep service inspect --pretty {{ $labels.service }}' for details. Fix the cause, or roll back the service."

      - alert: TasksFail
        expr: sum by (service) (increase(skep_task_failures_total[10m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Tasks of service {{ $labels.service }} are failing repeatedly."
          action: "Run 'skep service ps {{ $labels.service }}' and 'skep logs {{ $labels.service }}' to find the cause."

      # A failed renewal makes a route degraded, so this alert fires long before its certificate expires.
      - alert: RouteUnhealthy
        expr: max by (route, service) (skep_route_health{state!~"ready|suspended", reason!="ScaledToZero"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Route {{ $labels.route }} of service {{ $labels.service }} is not ready."
          action: "Run 'skep route ls --service {{ $labels.service }}' to find the cause."

      - alert: FloatingAddressUnavailable
        expr: max by (name) (skep_floatingaddress_health{state="Degraded", reason=~"NoHolder|HookFailed|HolderDegraded"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Clients may not reach the cluster through floating address {{ $labels.name }}."
          action: "Run 'skep describe floatingaddress {{ $labels.name }}' to see the state of each node."

      - alert: FloatingAddressDegraded
        expr: max by (name) (skep_floatingaddress_health{state="Degraded", reason!~"NoHolder|HookFailed|HolderDegraded"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Floating address {{ $labels.name }} needs attention."
          action: "Run 'skep describe floatingaddress {{ $labels.name }}' to see the state of each node."

      # The nodes export this metric, so the alert also fires without a quorum.
      - alert: FloatingAddressHolders
        expr: sum by (name) (skep_floatingaddress_held) != 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Floating address {{ $labels.name }} does not have exactly one holder among the scraped nodes."
          action: "Run 'skep describe floatingaddress {{ $labels.name }}' to see the state of each node."

  - name: nodes
    rules:
      - alert: MetricsMissing
        expr: up{job="skep"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape node {{ $labels.instance }}, so alerts based on its metrics cannot fire."
          action: "If 'skep node ls' shows the node as ready, check metrics-addr in its /etc/skep/skepd.yml and the firewall rules."

      - alert: NodeDown
        expr: max by (role) (skep_nodes{state="down"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "One or more {{ $labels.role }} nodes are down ({{ $value }} in total)."
          action: "Run 'skep node ls' to see which nodes are down."

      - alert: NodeNotReady
        expr: skep_agent_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} cannot run tasks."
          action: "Check the skepd log on the node. The most common cause is an unresponsive Docker Engine."

      - alert: BackupDegraded
        expr: max by (backup) (skep_backup_health{state="Degraded"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Backup {{ $labels.backup }} has failed or cannot run."
          action: "Run 'skep describe backup {{ $labels.backup }}' to see the cause."

      # The threshold suits daily backups. A backup that has never succeeded reports 0 and is ignored.
      - alert: BackupTooOld
        expr: time() - max by (backup) (skep_backup_last_success_timestamp_seconds > 0) > 2 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Backup {{ $labels.backup }} has not succeeded for two days."
          action: "Run 'skep backup ls' to check whether it is suspended or failing."

      - alert: StandbyDegraded
        expr: max by (volume) (skep_standby_health{state="Degraded"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The standby copy of volume {{ $labels.volume }} is stale or unavailable."
          action: "Run 'skep volume inspect --pretty {{ $labels.volume }}' to see the cause."

      - alert: DiskNearlyFull
        expr: skep_disk_free_bytes / skep_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.disk }} disk on node {{ $labels.instance }} has less than 10% free space."
          action: Free up disk space on the node. A manager with a full disk cannot store changes.

      # A node renews its certificate no later than when 20% of the validity period remains.
      - alert: CertificateNearExpiry
        expr: |
          (skep_certificate_expiry_timestamp_seconds{certificate="node"} - time())
            / (skep_certificate_expiry_timestamp_seconds - skep_certificate_start_timestamp_seconds) < 0.15
          or skep_certificate_expiry_timestamp_seconds{certificate="root"} - time() < 90 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate on {{ $labels.instance }} expires soon."
          action: "Check the skepd log on the node to find out why the certificate was not renewed."
