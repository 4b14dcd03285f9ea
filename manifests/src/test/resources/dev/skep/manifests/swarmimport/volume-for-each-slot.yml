services:
  etcd:
    image: quay.io/coreos/etcd:v3.5.15
    hostname: "etcd-{{.Task.Slot}}"
    environment: {ETCD_NAME: "etcd-{{.Task.Slot}}"}
    volumes: ["etcd:/data"]
    deploy: {endpoint_mode: dnsrr, replicas: 3}
  off:
    image: busybox:1
    deploy: {replicas: 0}
  nohealth:
    image: busybox@sha256:9ae97d36d26566ff84e8893c64a6dc4fe8ca6d1144bf5b87b2b85a32def253c7
    healthcheck: {disable: true}
volumes:
  etcd: {name: "etcd-{{.Task.Slot}}"}
