# PostgreSQL with a standby copy of its volume on a second node.
name: orders
services:
  db:
    image: ${POSTGRES_IMAGE:-postgres:17}
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-example}
    volumes: ["data:/var/lib/postgresql/data"]
    x-skep:
      standby:
        every: 1m
        max_pause: 2s
        # 'automatic' requires 'singleton: true', which stops the service if the quorum is lost.
        failover: manual
volumes:
  data:
