# etcd with one service for each member, which is common in Swarm stacks.
name: etcd

x-member: &member
  image: ${ETCD_IMAGE}
  command:
    - sh
    - -c
    - >-
      exec etcd --name $$HOSTNAME --data-dir /data/etcd --pre-vote
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$$HOSTNAME:2379
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://$$HOSTNAME:2380
      --initial-cluster etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
  environment: {ETCD_UNSUPPORTED_ARCH: arm64}
  networks:
    clients: {aliases: [etcd]}
  deploy: {endpoint_mode: dnsrr}
  x-skep:
    placement: {apart: [etcd1, etcd2, etcd3]}
    disruption: {max_unavailable: 1, group: etcd}
    readiness: {test: [CMD, etcdctl, endpoint, health]}

services:
  etcd1: {<<: *member, hostname: etcd1, volumes: ["data1:/data"]}
  etcd2: {<<: *member, hostname: etcd2, volumes: ["data2:/data"]}
  etcd3: {<<: *member, hostname: etcd3, volumes: ["data3:/data"]}

networks:
  clients: {internal: true}

volumes: {data1: {}, data2: {}, data3: {}}
