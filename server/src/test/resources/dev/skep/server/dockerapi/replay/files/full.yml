version: "3.9"
services:
  a:
    image: busybox:latest
    command: ["sh", "-c", "while true; do echo hi; sleep 5; done"]
    labels: {c: d}
    environment: {A: "1", B: "2"}
    hostname: "{{.Service.Name}}-{{.Task.Slot}}"
    user: "0"
    init: true
    stop_grace_period: 1s
    cap_add: [NET_ADMIN]
    sysctls: {net.core.somaxconn: 100}
    ulimits: {nofile: {soft: 1000, hard: 2000}}
    dns: 8.8.8.8
    extra_hosts: ["foo:1.2.3.4"]
    healthcheck: {test: ["CMD", "true"], interval: 10s, timeout: 2s, retries: 3, start_period: 1s}
    logging: {driver: json-file, options: {max-size: 1m}}
    networks:
      net1: {aliases: [alpha]}
      net2: {}
    ports:
      - {target: 80, published: 8090, protocol: tcp, mode: host}
    secrets:
      - sec1
      - {source: sec2, target: /run/x, mode: 0400}
    configs:
      - {source: cfg1, target: /etc/cfg1}
    volumes:
      - vol1:/data
      - /tmp:/hosttmp:ro
      - {type: tmpfs, target: /t}
    deploy:
      mode: replicated
      replicas: 2
      endpoint_mode: dnsrr
      labels: {dl: "1"}
      placement:
        constraints: ["node.role == manager"]
        preferences: [{spread: node.labels.zone}]
        max_replicas_per_node: 2
      resources:
        limits: {cpus: "0.5", memory: 50M, pids: 50}
        reservations: {cpus: "0.1", memory: 10M}
      restart_policy: {condition: on-failure, delay: 2s, max_attempts: 3, window: 30s}
      update_config:
        {parallelism: 2, delay: 1s, failure_action: rollback, monitor: 2s, max_failure_ratio: 0.1, order: start-first}
      rollback_config: {parallelism: 0, failure_action: continue, monitor: 1s, order: stop-first}
  g:
    image: busybox:latest
    command: sleep 1000
    deploy: {mode: global}
networks:
  net1:
    driver: overlay
    attachable: true
    driver_opts: {encrypted: ""}
    ipam: {config: [{subnet: 10.123.0.0/24}]}
  net2:
    internal: true
secrets:
  sec1: {file: ./sec1.txt}
  sec2: {external: true}
configs:
  cfg1: {file: ./cfg1.txt}
volumes:
  vol1: {}
