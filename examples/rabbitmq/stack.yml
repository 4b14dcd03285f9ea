# A RabbitMQ cluster for quorum queues on three nodes. See README.md.
name: rabbitmq

services:
  rabbitmq:
    image: ${RABBITMQ_IMAGE:-rabbitmq-member:3.10}
    build: .
    hostname: "rabbitmq-{{.Task.Slot}}"
    # Erlang rejects a cookie file that other users can read.
    command: [sh, -c, "umask 077 && cp -f /run/secrets/cookie ~/.erlang.cookie && exec rabbitmq-server"]
    environment:
      # Debian's wrappers in /usr/sbin would redirect the log to a file.
      PATH: /usr/lib/rabbitmq/bin:/usr/bin:/bin
      HOME: /tmp
      LANG: C.UTF-8
      RABBITMQ_MNESIA_BASE: /data
      RABBITMQ_LOGS: "-"
      RABBITMQ_LOG_BASE: /tmp
      # Busy waiting would take CPU time from the node's other tasks.
      ERL_FLAGS: +sbwt none +sbwtdcpu none +sbwtdio none
    configs:
      - {source: rabbitmq, target: /etc/rabbitmq/rabbitmq.conf}
      - {source: ready, target: /ready.sh}
    secrets: [cookie, password]
    networks: [clients]
    volumes: ["data:/data"]
    ulimits: {nofile: 16384}
    # Closes the clients' connections, and moves the queues' leaders to the other members.
    pre_stop:
      - command: [rabbitmq-upgrade, drain]
        x-skep: {timeout: 1m}
    stop_grace_period: 1m
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
    x-skep:
      disruption: {max_unavailable: 1}
      readiness:
        test: [CMD, bash, /ready.sh]
        timeout: 1m

networks:
  clients:
    internal: true
    attachable: true

volumes:
  data:
    name: "{{.Service.Name}}-{{.Task.Slot}}"

configs:
  rabbitmq:
    file: ./rabbitmq.conf
    template_driver: golang
  ready:
    file: ./ready.sh

secrets:
  cookie: {external: true, name: rabbitmq_cookie}
  password: {external: true, name: rabbitmq_password}
