# Nine replicas of a web service that can move between nodes without failing a request.
services:
  web:
    image: ${REBALANCE_IMAGE:-skep/web:1}
    ports: ["8085:80"]
    # The old task of a move stops only after the new task is healthy.
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:80/"]
      interval: 2s
    deploy:
      replicas: 9
      # A rebalance moves two tasks at a time.
      update_config:
        parallelism: 2
        delay: 1s
