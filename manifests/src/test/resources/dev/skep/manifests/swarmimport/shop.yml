x-update: &update {parallelism: 1, delay: 10s, order: start-first, failure_action: rollback, monitor: 15s, max_failure_ratio: 0.2}
services:
  db:
    image: postgres:16
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/db_password, PGDATA: /var/lib/postgresql/data/pg}
    secrets: [{source: db_password, uid: "999", gid: "999", mode: 0400}]
    volumes: ["data:/var/lib/postgresql/data", {type: tmpfs, target: /run/tmp, tmpfs: {size: 64000000}}]
    networks: {inner: {aliases: [postgres, database]}}
    stop_grace_period: 1m30s
    deploy: {placement: {constraints: [node.labels.storage == yes]}, restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 120s}}
  web:
    image: nginx:1.27
    environment: [DOLLAR=$$HOME, "QUOTE=it's", "EMPTY=", "MULTI=a=b"]
    ports: ["8080:80", "8443:443/tcp", "5353:53/udp"]
    configs:
      - {source: site, target: /etc/nginx/conf.d/default.conf, mode: 0444}
      - {source: page, target: /usr/share/nginx/html/index.html}
    networks: [inner, public]
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    sysctls: {net.core.somaxconn: 1024}
    ulimits: {nofile: {soft: 1024, hard: 2048}, nproc: 100}
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    extra_hosts: ["legacy:10.0.0.9"]
    dns: [9.9.9.9]
    init: true
    read_only: true
    user: "101"
    working_dir: /srv
    stop_signal: SIGQUIT
    deploy: {replicas: 6, update_config: *update, rollback_config: {parallelism: 2}, placement: {preferences: [{spread: node.labels.zone}], max_replicas_per_node: 3}, labels: {traefik.enable: "true"}}
configs:
  site: {file: ./site.conf, name: site_v3, template_driver: golang}
  page: {file: ./page.html}
secrets: {db_password: {external: true, name: shop_pw_2}}
networks: {inner: {internal: true, ipam: {config: [{subnet: 10.77.0.0/16}]}}, public: {external: true}}
volumes: {data: {name: shop-data-v1}}
