# A stack defined as a manifest. The spec has the same format as a Compose file.
apiVersion: skep.dev/v1
kind: Stack
metadata:
  name: cache
spec:
  services:
    redis:
      image: ${CACHE_IMAGE:-redis:7-alpine}
      configs:
        - source: motd
          target: /etc/motd
      ports:
        - target: 6379
          mode: host
      deploy:
        placement:
          constraints: [node.labels.disk == ssd]
  configs:
    motd:
      external: true
