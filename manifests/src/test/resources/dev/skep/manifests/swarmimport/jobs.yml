services:
  migrate:
    image: shop/migrate:3
    command: ["./migrate", "--to", "latest"]
    deploy: {mode: replicated-job, replicas: 2, restart_policy: {condition: on-failure, max_attempts: 2}}
  clean:
    image: shop/clean:1
    entrypoint: ["/bin/sh", "-c"]
    command: ["find /tmp -mtime +1 -delete\necho done"]
    deploy: {mode: global-job, restart_policy: {condition: none}}
