# Prometheus and Grafana with their configuration, dashboards, and alerts.
version: "3.13"

services:
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.1.0}
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=7d
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
      - source: alerts
        target: /etc/prometheus/alerts.yml
    networks: [metrics]
    # Prometheus discovers nodes through this manager. The default works only if metrics-addr is 0.0.0.0.
    extra_hosts: ["manager:${MANAGER_ADDR:-host-gateway}"]
    volumes:
      - series:/prometheus
    deploy:
      placement:
        constraints: [node.role == manager]
      resources:
        limits: {cpus: "1.0", memory: 1G}

  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.4.0}
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana_password
    secrets: [grafana_password]
    configs:
      - source: datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yaml
      - source: dashboards
        target: /etc/grafana/provisioning/dashboards/skep.yaml
      - source: cluster
        target: /etc/grafana/dashboards/cluster.json
      - source: nodes
        target: /etc/grafana/dashboards/nodes.json
    networks: [metrics]
    ports: ["3000:3000"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:3000/api/health"]
      interval: 10s
      retries: 6

networks:
  metrics:
    attachable: true

volumes:
  series: {}

secrets:
  grafana_password:
    external: true

configs:
  prometheus:
    file: ./prometheus.yml
  alerts:
    file: ./alerts.yml
  datasource:
    file: ./datasource.yml
  dashboards:
    file: ./dashboards.yml
  cluster:
    file: ./cluster.json
  nodes:
    file: ./nodes.json
