name: journal
services:
  writer:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, /shared/journal.sh]
    environment: {NODE: "{{.Node.Hostname}}"}
    network_mode: none
    stop_grace_period: 3s
    volumes: ["data:/data", "@SHARED@:/shared", "@JOURNAL_SETTINGS@:/settings:ro"]
    deploy: {labels: {dev.skep.unpinned-mounts: /shared}}
    x-skep:
      singleton: true
      standby: {every: 10s, max_pause: 5s, failover: automatic, max_age: 10m}
volumes:
  data: {}
