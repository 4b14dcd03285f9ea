services:
  prometheus:
    image: prom/prometheus:v2.54.0
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.retention.time=24h"]
    configs: [{source: prometheus, target: /etc/prometheus/prometheus.yml}]
    volumes: ["tsdb:/prometheus"]
    networks: [net]
    deploy: {placement: {constraints: ["node.labels.storage==yes"]}}
  node-exporter:
    image: prom/node-exporter:v1.8.2
    command: ["--path.sysfs=/host/sys", "--collector.filesystem.ignored-mount-points=^/(sys|proc|dev|host|etc)($$|/)"]
    environment: ["NODE_ID={{.Node.ID}}"]
    hostname: "{{.Node.Hostname}}"
    volumes: [{type: bind, source: /, target: /rootfs, read_only: true, bind: {propagation: rslave}}, "/proc:/host/proc:ro"]
    networks: [net]
    deploy: {mode: global, resources: {limits: {memory: 128M, cpus: "0.25"}}}
networks: {net: {driver: overlay}}
volumes: {tsdb: {}}
configs: {prometheus: {file: ./prometheus.yml}}
