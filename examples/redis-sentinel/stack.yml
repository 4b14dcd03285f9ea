# Redis with Sentinel on three nodes. See README.md.
name: redis

services:
  # Each task runs a server and a Sentinel. As a separate service, a Sentinel could stop during its own failover.
  redis:
    image: ${REDIS_IMAGE:-redis-sentinel:7.0}
    build: .
    hostname: "redis-{{.Task.Slot}}"
    command: [bash, /member.sh, start]
    configs:
      - {source: member, target: /member.sh}
    secrets: [password]
    networks: [clients]
    volumes: ["data:/data"]
    pre_stop:
      - command: [bash, /member.sh, hand_over]
        x-skep: {timeout: 1m}
    stop_grace_period: 30s
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
    x-skep:
      disruption: {max_unavailable: 1}
      readiness:
        test: [CMD, bash, /member.sh, ready]

networks:
  clients:
    internal: true
    attachable: true

volumes:
  data:
    name: "{{.Service.Name}}-{{.Task.Slot}}"

configs:
  member:
    file: ./member.sh

secrets:
  password: {external: true, name: redis_password}
