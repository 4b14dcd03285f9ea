# The keys that configure a container. Each service also runs as a job.
services:
  plain:
    image: ${IMAGES}/pause:1

  process:
    image: ${IMAGES}/pause:1
    entrypoint: env "QUOTED=two words"
    command: sh -c 'exec skep-pause $$0' "${GREETING:-unset}" ''
    user: "1000:1001"
    group_add: [2000, "2001"]
    working_dir: /tmp
    hostname: custom-host
    domainname: example.test
    init: true
    tty: true
    stdin_open: true
    read_only: true
    stop_signal: SIGINT
    stop_grace_period: 3s
    platform: linux/${ARCHITECTURE}
    pull_policy: missing
    runtime: runc
    attach: false
    develop:
      watch: [{action: restart, path: ./site}]
    env_file:
      - plain.env
      - {path: raw.env, format: raw}
      - {path: missing.env, required: false}
    environment:
      OVERRIDDEN: by environment
      FROM_DOT_ENV: ${GREETING}
      FROM_SHELL:
      ARCHITECTURE:
      GREETING:
      EMPTY: ""
      NUMBER: 8080
      DECIMAL: 1.10
      FLAG: true
      DOLLAR: pa$$word
      NESTED: ${UNSET:-${GREETING:+set}}
      PEER: containers-plain-1:80
      PROJECT: ${COMPOSE_PROJECT_NAME}
      TEMPLATE: "{{.Service.Name}}"
    label_file: labels.txt
    labels: [com.example.role=process, com.example.empty]
    annotations: {com.example.note: text}
    logging:
      driver: json-file
      options: {max-size: 1m, max-file: "2"}
    healthcheck:
      test: test -d /tmp
      interval: 1s
      timeout: 20s
      retries: 30
      start_period: 1m
      start_interval: 1s

  no-entrypoint:
    image: ${IMAGES}/entrypoint:1
    pull_policy: refresh
    pull_refresh_after: 1d
    entrypoint: []
    command: [skep-pause]
    healthcheck: {disable: true}

  no-entrypoint-or-command:
    image: ${IMAGES}/entrypoint:1
    entrypoint: ""

  operator:
    image: ${IMAGES}/pause:1
    command: skep-pause && echo

  comment:
    image: ${IMAGES}/pause:1
    command: 'skep-pause "a\.b" #c'

  extended:
    extends: {file: base/base.yml, service: base}
    environment: [LEVEL=child]
    cap_add: [SYS_TIME]

  limits:
    image: ${IMAGES}/pause:1
    cpus: 0.5
    cpu_shares: 512
    cpuset: "0"
    mem_limit: 64m
    mem_reservation: 16m
    memswap_limit: 128m
    mem_swappiness: 10
    oom_kill_disable: true
    oom_score_adj: 100
    pids_limit: 500
    shm_size: 32m
    ulimits:
      nproc: 4000
      nofile: {soft: 2000, hard: 3000}
    sysctls: {net.core.somaxconn: 512}
    cap_drop: [ALL]
    cap_add: [chown, CAP_NET_BIND_SERVICE]
    security_opt: ["no-new-privileges:true", "seccomp=./seccomp.json"]
    cgroup: private
    ipc: shareable
    devices:
      - /dev/zero:/dev/short:r
      - {source: /dev/null, target: /dev/long, permissions: rw}
    device_cgroup_rules: ["c 1:3 mr"]

  host:
    image: ${IMAGES}/pause:1
    privileged: true
    network_mode: host
    pid: host
    ipc: host
    uts: host
    userns_mode: host
    cgroup: host
    cgroup_parent: comparison
    cpu_period: 50000
    cpu_quota: 40000

  isolated:
    image: ${IMAGES}/pause:1
    network_mode: none

  bridged:
    image: ${IMAGES}/pause:1
    network_mode: bridge

  resolver:
    image: ${IMAGES}/pause:1
    container_name: named-resolver
    mac_address: "02:42:ac:11:00:99"
    expose: ["3000"]
    dns: 127.0.0.1
    dns_search: [example.test]
    dns_opt: ["attempts:1"]
    extra_hosts: ["one.test:192.0.2.1", "two.test=2001:db8::2", "gateway.test:host-gateway"]

  files:
    image: ${IMAGES}/pause:1
    tmpfs: [/scratch, "/sized:size=1m,mode=1770,uid=1000,exec"]
    volumes:
      - copied:/www
      - ./site:/site:ro
      - ./site/index.html:/etc/index.html:ro
      - ${HOST_DIRECTORY}:/host
      - /anonymous
      - type: volume
        source: empty
        target: /www/cgi-bin
        read_only: true
        volume: {nocopy: true, labels: {com.example.mount: label}}
      - {type: volume, source: existing, target: /part, volume: {subpath: part}}
      - type: bind
        source: ${HOST_DIRECTORY}
        target: /long
        read_only: true
        consistency: cached
        bind: {propagation: rprivate, create_host_path: true, selinux: z}
      - {type: tmpfs, target: /memory, tmpfs: {size: 2m, mode: 0o1777}}
    secrets:
      - from-file
      - {source: from-variable, target: renamed, uid: "1000", gid: "1001", mode: 0o440}
    configs:
      - inline
      - {source: from-file, target: /etc/settings.conf, uid: "1000", gid: "1001", mode: 0o400}

volumes:
  copied:
  empty: {name: custom-name, labels: {com.example.volume: label}}
  existing: {external: true}

secrets:
  from-file: {file: ./password.txt}
  from-variable: {environment: GREETING}

configs:
  inline: {content: "greeting=${GREETING}\n"}
  from-file: {file: ./site/index.html}
