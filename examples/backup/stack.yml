name: notes
services:
  db:
    image: ${POSTGRES_IMAGE:-postgres:17}
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-example}
    volumes: ["data:/var/lib/postgresql/data"]
    x-skep:
      # The files of a running database are not consistent, so it stops while they are read.
      backup: {stop: true, timeout: 10m}
volumes:
  data:
