name: quorum
services:
  member:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, /shared/member.sh]
    environment: {MEMBER: "{{.Task.Slot}} {{.Task.ID}} {{.Node.Hostname}}", VERSION: "@VERSION@"}
    pre_stop: [{command: [sh, /shared/member.sh, pre_stop]}]
    stop_signal: SIGKILL
    volumes: ["data:/data", "@SHARED@:/shared"]
    deploy:
      replicas: 3
      labels: {dev.skep.unpinned-mounts: /shared}
      # Only the budget keeps an update from stopping all members at once.
      update_config: {parallelism: 3, failure_action: continue}
    x-skep:
      placement: {apart: [member]}
      disruption: {max_unavailable: 1}
      readiness: {test: [CMD, test, -e, /dev/shm/ready], interval: 5s, timeout: 20s}
networks:
  default: {ipam: {config: [{subnet: 10.99.0.0/24}]}}
volumes:
  data: {name: "quorum_data-{{.Task.Slot}}"}
