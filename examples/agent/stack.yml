# Runs the Prometheus node exporter on every node.
version: "3.13"

services:
  exporter:
    image: ${EXPORTER_IMAGE:-prom/node-exporter:v1.8.2}
    command: [--path.rootfs=/host, --web.listen-address=:9100]
    ports:
      - target: 9100
        published: 9100
        mode: host
    volumes:
      - type: bind
        source: /
        target: /host
        read_only: true
    deploy:
      mode: global
      update_config: {parallelism: 1, delay: 5s}
      resources:
        limits: {memory: 64M}
