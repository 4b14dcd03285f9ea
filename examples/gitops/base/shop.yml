# The services that all environments share. No source applies this directory by itself.
services:
  db:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 5s
    deploy:
      placement:
        constraints: [node.labels.storage == database]

  # The job runs again whenever its definition changes, so the migration must be idempotent.
  migrate:
    image: postgres:17
    command:
      - sh
      - -c
      - >-
        PGPASSWORD=$$(cat /run/secrets/db_password) psql -h db -U postgres
        -c 'CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY)'
    secrets: [db_password]
    depends_on:
      db: {condition: service_healthy}
    deploy:
      mode: replicated-job
      restart_policy: {condition: on-failure, max_attempts: 3}

  web:
    image: nginx:1.27
    # Without a health check, the old task would stop as soon as a broken new one has started.
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1/"]
      interval: 5s
    depends_on:
      migrate: {condition: service_completed_successfully}

volumes:
  data:
