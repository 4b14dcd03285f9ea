services:
  nfs:
    image: example/files:1
    volumes: [{type: volume, source: share, target: /share, volume: {nocopy: true}}]
    tty: true
    stdin_open: true
    labels: {com.example.container: "yes"}
    networks: [hostnet]
networks: {hostnet: {external: true, name: host}}
volumes:
  share: {driver: local, driver_opts: {type: nfs, o: "addr=10.0.0.5,rw", device: ":/export"}, labels: {backup: daily}}
