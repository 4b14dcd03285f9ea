# The keys that only services have, and the keys that connect services.
include: [included.yml]

services:
  web:
    image: ${IMAGES}/web:1
    ports:
      - "18080:80"
      - "127.0.0.1:18081:80"
      - "18082-18083:80"
      - {target: 80, published: "18084", protocol: tcp, mode: host, name: web, app_protocol: http}
      - {target: 80, published: 18085, host_ip: 127.0.0.1}
    links: ["db:database", "db:db.example.test"]
    external_links: ["standalone:legacy"]
    networks: [front, back]
    depends_on:
      db: {condition: service_healthy, restart: true}
      optional: {condition: service_started, required: false}
    volumes: ["prepared:/prepared"]
    environment: {INHERITED: "yes"}
    post_start:
      - &hook
        command: [sh, -c, '[ "$$INHERITED $$STEP $$(id -u) $$PWD" = "yes hook 1000 /tmp" ]']
        environment: {STEP: hook}
        user: "1000"
        working_dir: /tmp
        privileged: true
    pre_stop: [*hook]
    pre_start:
      - command: sh -c 'echo "$$INHERITED $$STEP $$(id -u) $$PWD" > /prepared/first; chmod 777 /prepared'
        environment: {STEP: first}
        working_dir: /tmp
        privileged: true
      - image: ${IMAGES}/pause:1
        command: [cp, /prepared/first, /prepared/second]
        user: "1000"

  db:
    image: ${IMAGES}/web:1
    container_name: named_db
    hostname: db-host
    healthcheck: {test: [CMD, wget, -qO-, "http://db/healthz"], interval: 1s, retries: 60}
    networks:
      back:
        aliases: [primary]
        ipv4_address: 10.213.0.50

  outside:
    image: ${IMAGES}/pause:1
    networks:
      front:
        interface_name: front0
        link_local_ips: [169.254.8.8]
        mac_address: "02:42:ac:11:00:98"
        priority: 10
        gw_priority: 10

  scaled:
    image: ${IMAGES}/pause:1
    scale: 2
    networks: [front]

  deployed:
    image: ${IMAGES}/pause:1
    networks: [front]
    deploy:
      mode: replicated
      replicas: 2
      endpoint_mode: dnsrr
      labels: {com.example.service: label}
      placement:
        constraints: [node.role == manager]
        preferences: [{spread: node.labels.zone}]
        max_replicas_per_node: 2
      resources:
        limits: {cpus: "0.5", memory: 64M, pids: 500}
        reservations: {cpus: "0.01", memory: 16M}
      restart_policy: {condition: on-failure, delay: 1s, max_attempts: 3, window: 1m}
      update_config: &policy
        parallelism: 1
        delay: 1s
        failure_action: pause
        monitor: 1s
        max_failure_ratio: 0.5
        order: start-first
      rollback_config: *policy

  optional:
    image: ${IMAGES}/pause:1
    profiles: [debug]

  built:
    networks: [front]
    build:
      context: image
      dockerfile: Containerfile
      target: chosen
      args: {BASE: "${IMAGES}/pause:1", VALUE: argument}
      labels: {com.example.build: label}
      cache_from: ["${IMAGES}/pause:1"]
      network: none
      shm_size: 32m
      extra_hosts: ["build.test:192.0.2.1"]

  merged:
    image: ${IMAGES}/web:1
    command: [skep-pause]
    environment: {KEPT: base, REPLACED: base, REMOVED: base}
    ports: ["18086:80"]
    dns_search: [one.test]
    volumes: ["merged:/merged"]
    networks:
      front: {aliases: [first-alias]}

networks:
  front: {driver: bridge}
  back:
    internal: true
    ipam: {config: [{subnet: 10.213.0.0/24}]}

volumes:
  prepared:
  merged: {name: name-in-base-file}
