# The mounts that the previous release supports too. A mount that pins its service would hide a fault of another one.
name: mounts
services:
  slot:
    image: "@VOLUME_IMAGE@"
    entrypoint: [sh, /shared/mounts.sh, image, anonymous]
    environment: {NODE: "{{.Node.Hostname}}", VERSION: "@VERSION@"}
    network_mode: none
    stop_signal: SIGKILL
    volumes: [/data/anonymous, "@SHARED@:/shared"]
    deploy:
      labels: {dev.skep.unpinned-mounts: /shared}
      update_config: {failure_action: continue}
      placement: {constraints: ["node.hostname != @AVOIDED_NODE@"]}
  host:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, /shared/mounts.sh, host]
    environment: {NODE: "{{.Node.Hostname}}", VERSION: "@VERSION@"}
    network_mode: none
    stop_signal: SIGKILL
    volumes: ["@LOCAL@:/data/host", "@SHARED@:/shared"]
    deploy:
      labels: {dev.skep.unpinned-mounts: /shared}
      update_config: {failure_action: continue}
      placement: {constraints: ["node.hostname != @AVOIDED_NODE@"]}
