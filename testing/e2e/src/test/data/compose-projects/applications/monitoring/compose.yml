# Metrics and dashboards, with directories of configuration files and an exporter that reads the host.
services:
  metrics:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment: {PORT: 9090}
    expose: ["9090"]
    volumes: ["./metrics:/etc/metrics:ro", "samples:/samples"]
    healthcheck:
      test: wget -qO- "$$(cat /etc/metrics/targets/node.txt)"
      interval: 2s
      retries: 60

  exporter:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment: {PORT: 9100}
    pid: host
    volumes: ["/proc/version:/host/version:ro"]

  dashboards:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment:
      PORT: 3000
      ADMIN_PASSWORD: ${ADMIN_PASSWORD:-admin}
    ports: ["${DASHBOARD_PORT:-3000}:3000"]
    volumes:
      - {type: bind, source: ./provisioning, target: /etc/provisioning, read_only: true}
    logging: {driver: json-file, options: {max-size: 10m}}
    healthcheck:
      test: test $$ADMIN_PASSWORD != admin && wget -qO- "$$(cat /etc/provisioning/source.txt)"
      interval: 2s
      retries: 60

volumes:
  samples: {}
