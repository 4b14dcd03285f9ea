# A Git server that keeps its data in a directory of the project.
networks:
  forge:
    external: false

services:
  server:
    image: ${IMAGES}/web:1
    container_name: forge
    restart: always
    environment:
      - PORT=3000
      - FORGE__database__HOST=db:5432
    networks: [forge]
    ports: ["3000:3000"]
    volumes:
      - ./repositories:/data
    depends_on:
      db: {condition: service_healthy}
    healthcheck:
      test: touch /data/writable && wget -qO- http://$$FORGE__database__HOST/healthz
      interval: 2s
      retries: 60

  db:
    image: ${IMAGES}/web:1
    restart: always
    environment: [PORT=5432]
    networks: [forge]
    tmpfs: /run
    healthcheck:
      test: [CMD, wget, -qO-, "http://127.0.0.1:5432/healthz"]
      interval: 2s
      retries: 60
