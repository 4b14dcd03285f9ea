# A social network with a one-time migration, an internal network, and ports for a proxy on the same host.
x-application: &application
  image: ${IMAGES}/web:1
  env_file: .env.production
  networks: [external_network, internal_network]

services:
  db:
    image: ${IMAGES}/web:1
    restart: always
    environment: {PORT: 5432}
    networks: [internal_network]
    volumes: ["db:/var/lib/database"]
    healthcheck:
      test: [CMD, wget, -qO-, "http://127.0.0.1:5432/healthz"]
      interval: 2s
      retries: 60

  migrate:
    <<: *application
    restart: "no"
    command: sh -c 'wget -qO- http://$$DB_HOST:$$DB_PORT/healthz'
    depends_on:
      db: {condition: service_healthy}

  web:
    <<: *application
    restart: always
    ports: ["127.0.0.1:4000:80"]
    depends_on:
      migrate: {condition: service_completed_successfully}
    healthcheck:
      test: wget -qO- http://$$DB_HOST:$$DB_PORT/healthz
      interval: 2s
      retries: 60

networks:
  external_network:
  internal_network:
    internal: true

volumes:
  db:
