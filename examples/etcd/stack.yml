# An etcd cluster on three nodes. See README.md.
name: etcd

services:
  etcd:
    image: ${ETCD_IMAGE:-etcd:3.4}
    build: .
    hostname: "etcd-{{.Task.Slot}}"
    command: [etcd]
    environment:
      ETCD_NAME: "etcd-{{.Task.Slot}}"
      ETCD_DATA_DIR: /data/etcd
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      ETCD_ADVERTISE_CLIENT_URLS: "http://etcd-{{.Task.Slot}}:2379"
      ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://etcd-{{.Task.Slot}}:2380"
      ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      # Without compaction, the history grows until etcd rejects writes.
      ETCD_AUTO_COMPACTION_RETENTION: 1h
      # A member that returns from a partition must not force an election.
      ETCD_PRE_VOTE: "true"
      # Before version 3.5, etcd starts on ARM only with this variable.
      ETCD_UNSUPPORTED_ARCH: arm64
    networks: [clients]
    volumes: ["data:/data"]
    # The leader transfers its role when it receives SIGTERM, so it needs no hook.
    stop_grace_period: 30s
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
    x-skep:
      disruption: {max_unavailable: 1}
      # The check is a linearizable read, which succeeds only if the member has caught up with the leader.
      readiness:
        test: [CMD, etcdctl, endpoint, health]

networks:
  clients:
    internal: true
    attachable: true

volumes:
  data:
    name: "{{.Service.Name}}-{{.Task.Slot}}"
