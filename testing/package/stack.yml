# Uses each kind of resource that outlives the daemon.
name: app
services:
  web:
    image: web:1
    command: sh -c 'test -e /data/index.html || hostname > /data/index.html; exec httpd -f -h /data'
    stop_grace_period: 1s
    ports: ["8080:80"]
    volumes: ["data:/data", /anonymous, "/var/run/docker.sock:/docker.sock"]
    secrets: [text]
  singleton:
    image: web:1
    command: sleep 3600
    stop_grace_period: 1s
    x-skep: {singleton: true, singleton_lease: 60s}
volumes:
  data:
secrets:
  text: {file: ./stack.yml}
