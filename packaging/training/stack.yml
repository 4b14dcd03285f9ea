# Covers common stack features. No task uses a secret or config, because that would mount a tmpfs on the host.
name: training
services:
  web:
    image: ${TRAINING_IMAGE:-web:1}
    command: serve --port 80
    environment: {GREETING: hello}
    ports: ["8080:80"]
    volumes: ["data:/data"]
    healthcheck: {test: ["CMD", "true"], interval: 2s}
    deploy:
      replicas: 4
      resources: {limits: {memory: 64M}, reservations: {cpus: "0.1"}}
      placement: {constraints: [node.platform.os == linux]}
      update_config: {parallelism: 2, monitor: 1ms}
  everywhere:
    image: web:1
    deploy: {mode: global, update_config: {monitor: 1ms}}
  unused:
    image: web:1
    configs: [text]
    secrets: [text]
    deploy: {replicas: 0, update_config: {monitor: 1ms}}
volumes:
  data: {x-skep: {pin: false}} # The stand-in engine lists no volumes, so a pinned task would wait.
configs:
  text: {file: ./stack.yml}
secrets:
  text: {file: ./stack.yml}
