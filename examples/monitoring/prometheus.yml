# Prometheus configuration. This is not a skep manifest; stack.yml mounts it as a config.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - /etc/prometheus/alerts.yml

scrape_configs:
  # Scrape every node in the cluster, including nodes that are down.
  - job_name: skep
    http_sd_configs:
      # stack.yml maps "manager" to the address of a manager.
      - url: http://manager:9377/targets
        refresh_interval: 30s
    relabel_configs:
      - source_labels: [__meta_skep_node_hostname]
        target_label: instance
      # Add the node ID, because hostnames are not necessarily unique.
      - source_labels: [__meta_skep_node_id]
        target_label: instance_id
