name: notes
services:
  db:
    image: ${POSTGRES_IMAGE:-postgres:17}
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-example}
    volumes: ["data:/var/lib/postgresql/data"]
    x-skep:
      # Optional: the longest time for which a backup may freeze the database to capture its files.
      backup: {max_pause: 10s}
volumes:
  data:
