# Three replicas of a small web service, published on port 8080 of every node.
#
#   skep apply -f examples/hello/stack.yml
#   skep service ps hello_web                                  # list the tasks
#   HELLO_IMAGE=registry.example/web:2 skep apply -f examples/hello/stack.yml      # start a rolling update
version: "3.13"

services:
  web:
    image: ${HELLO_IMAGE:-skep/web:1}
    environment:
      GREETING: ${HELLO_GREETING:-hello from skep}
    ports: ["8080:80"]
    configs:
      - source: greeting
        target: /etc/hello/greeting.txt
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:80/"]
      interval: 2s
      timeout: 2s
      retries: 3
    stop_grace_period: 5s
    deploy:
      replicas: 3
      labels:
        dev.skep.example: hello
      update_config:
        parallelism: 1
        order: stop-first
      restart_policy:
        condition: any
        delay: 1s

configs:
  greeting:
    file: ./greeting.txt
