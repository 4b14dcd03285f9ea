name: shop
services:
  db:
    image: "@POSTGRES_IMAGE@"
    environment: {POSTGRES_PASSWORD: postgres}
    volumes: ["data:/var/lib/postgresql/data"]
    # PostgreSQL exits with code 0 when it is stopped, which must not count as a completion.
    restart: on-failure
    healthcheck: {test: [CMD, nc, 127.0.0.1, "5432", -e, "true"], interval: 10s, timeout: 20s, start_period: 3m}
    x-skep:
      backup: {stop: true}
  ledger:
    image: "@POSTGRES_IMAGE@"
    entrypoint: [sh, -c, "cp /append /shared/order /www/cgi-bin/ && chmod +x /www/cgi-bin/* && exec skep-serve /www"]
    configs: [{source: ledger, target: /append}]
    volumes: ["@SHARED@:/shared"]
    healthcheck: {test: [CMD, nc, 127.0.0.1, "80", -e, "true"], interval: 30s, timeout: 20s, start_period: 3m}
    deploy: {replicas: 2, labels: {dev.skep.unpinned-mounts: /shared}}
    x-skep:
      routes: ["ledger.internal:80"]
  web:
    image: "@PUSHED_IMAGE@"
    entrypoint: [sh, -c, "cp /page /shared/order /www/cgi-bin/ && chmod +x /www/cgi-bin/* && exec @ENTRYPOINT@"]
    environment: {VERSION: "@VERSION@"}
    configs: [{source: page, target: /page}]
    volumes: ["./version.txt:/project/version.txt:ro", "./content:/project/content:ro", "@SHARED@:/shared"]
    ports: ["127.0.0.1:@LOOPBACK_PORT@:80"]
    deploy:
      replicas: 2
      labels: {entrypoint: "@ENTRYPOINT@", dev.skep.unpinned-mounts: /shared}
      update_config: {order: start-first, failure_action: rollback}
    x-skep:
      routes: ["web.internal:80"]
  batch:
    image: "@PUSHED_IMAGE@"
    entrypoint: [sh, -c, "while :; do [ -e /shared/load ] || sleep 2; done"]
    stop_signal: SIGKILL
    volumes: ["@SHARED@:/shared"]
    deploy:
      labels: {dev.skep.unpinned-mounts: /shared}
      resources: {limits: {cpus: "0.05"}}
    x-skep:
      autoscale: {min: 1, max: 2, cpu: 50%}
jobs:
  report:
    image: "@PUSHED_IMAGE@"
    entrypoint: [sh, /shared/report.sh]
    environment: {RUN: "{{.Task.Slot}}"}
    volumes: ["@SHARED@:/shared"]
    triggers: {schedule: "* * * * *"}
    x-skep: {history: 30}
configs:
  ledger: {file: ./append.sh}
  page: {file: ./page.sh}
volumes:
  data: {}
