# A backend platform. Its services check their own health by name, and wait for each other.
services:
  logs:
    container_name: backend-logs
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment: {PORT: 9001}
    healthcheck:
      test: [CMD, wget, -qO-, "http://logs:9001/healthz"]
      interval: 2s
      retries: 60

  db:
    container_name: db.backend-tenant
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment:
      PORT: ${DB_PORT}
    volumes:
      - ./init/roles.sql:/init/roles.sql:ro
    depends_on:
      logs: {condition: service_healthy}
    healthcheck:
      test: grep -q anonymous /init/roles.sql && wget -qO- http://db.backend-tenant:${DB_PORT}/healthz
      interval: 2s
      retries: 60

  gateway:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    ports: ["${GATEWAY_PORT}:80/tcp"]
    environment:
      DB_URL: ${DB_URL}
    depends_on:
      db: {condition: service_healthy}
    healthcheck:
      test: wget -qO- $$DB_URL/healthz
      interval: 2s
      retries: 60
