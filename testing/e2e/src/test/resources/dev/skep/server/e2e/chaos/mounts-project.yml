services:
  project:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, /shared/mounts.sh, relative, disposable]
    environment: {NODE: "{{.Node.Hostname}}", VERSION: "@VERSION@"}
    network_mode: none
    stop_signal: SIGKILL
    volumes: ["./relative:/data/relative", /data/disposable, "@SHARED@:/shared"]
    deploy:
      labels: {dev.skep.unpinned-mounts: /shared}
      update_config: {failure_action: continue}
    x-skep: {data: {/data/disposable: disposable}}
