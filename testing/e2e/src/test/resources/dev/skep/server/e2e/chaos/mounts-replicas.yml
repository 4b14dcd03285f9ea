services:
  replicas:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, /shared/mounts.sh, named]
    environment: {NODE: "{{.Node.Hostname}}", VERSION: "@VERSION@"}
    network_mode: none
    stop_signal: SIGKILL
    volumes: ["named:/data/named", "@SHARED@:/shared"]
    deploy:
      labels: {dev.skep.unpinned-mounts: /shared}
      update_config: {failure_action: continue}
      replicas: 2
volumes:
  named: {}
