# A photo library. One .env file configures everything, and services use each other's container names.
name: photos

services:
  server:
    container_name: photos_server
    image: ${IMAGES}/web:${PHOTOS_VERSION:-1}
    env_file: [.env]
    environment: {PORT: 2283}
    ports: ["2283:2283"]
    volumes: ["library:/library"]
    depends_on: [database, classifier]
    restart: always
    healthcheck:
      test: >-
        wget -qO- http://$$DB_HOSTNAME:5432/cgi-bin/env | grep -qx "POSTGRES_PASSWORD=$$DB_PASSWORD"
        && wget -qO- http://photos_classifier:3003/healthz
      interval: 2s
      retries: 60

  classifier:
    container_name: photos_classifier
    image: ${IMAGES}/web:${PHOTOS_VERSION:-1}
    environment: {PORT: 3003}
    volumes: ["models:/cache"]
    restart: always

  database:
    container_name: photos_database
    image: ${IMAGES}/web:1
    environment:
      PORT: 5432
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    shm_size: 128mb
    volumes:
      - ${DB_LOCATION}:/var/lib/database
    restart: always

volumes:
  library:
  models:
