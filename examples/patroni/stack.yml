# PostgreSQL with synchronous replication and automatic failover on three nodes. See README.md.
name: patroni

x-member: &member
  image: ${PATRONI_IMAGE:-patroni:15}
  build: .
  deploy:
    replicas: 3
    placement: {max_replicas_per_node: 1}

services:
  db:
    <<: *member
    hostname: "pg-{{.Task.Slot}}"
    command: [patroni, /etc/patroni.yml]
    init: true
    environment:
      PATRONICTL_CONFIG_FILE: /etc/patroni.yml
    configs:
      - {source: patroni, target: /etc/patroni.yml}
    secrets: [superuser_password, replication_password, api_password]
    networks: [clients, etcd]
    volumes: ["db:/data"]
    shm_size: 256m
    # Only a primary has replicas. Patroni rejects the switchover until it has made one of them synchronous.
    pre_stop:
      - command:
          - sh
          - -c
          - |
            while psql -h /tmp -U postgres -Atc 'select state from pg_stat_replication' | grep -qx streaming; do
              patronictl switchover --force --master "$$(hostname)"
              sleep 1
            done
        x-skep: {timeout: 1m}
    stop_grace_period: 2m
    x-skep:
      disruption: {max_unavailable: 1}
      # A member is ready if it is the primary, or streams from the primary and lags by less than 16 MB.
      readiness:
        test: >-
          psql -h /tmp -U postgres -Atc "select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver
          where status = 'streaming' and latest_end_lsn - pg_last_wal_replay_lsn() < 16e6)" | grep -qx t

  etcd:
    <<: *member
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
    networks: [etcd]
    volumes: ["etcd:/data"]
    x-skep:
      disruption: {max_unavailable: 1}
      readiness:
        test: [CMD, etcdctl, endpoint, health]

networks:
  clients:
    internal: true
    attachable: true
  # etcd has no authentication, so only the members can reach it.
  etcd:
    internal: true

volumes:
  db:
    name: "{{.Service.Name}}-{{.Task.Slot}}"
  etcd:
    name: "{{.Service.Name}}-{{.Task.Slot}}"

configs:
  patroni:
    file: ./patroni.conf
    template_driver: golang

secrets:
  superuser_password: {external: true, name: patroni_superuser_password}
  replication_password: {external: true, name: patroni_replication_password}
  api_password: {external: true, name: patroni_api_password}
