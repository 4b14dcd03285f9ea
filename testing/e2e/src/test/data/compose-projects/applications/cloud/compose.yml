# A file sharing server in an older style: links, a bridge network, and a second service on the same volume.
version: "3.8"

services:
  db:
    image: ${IMAGES}/web:1
    restart: always
    environment: [PORT=3306, PASSWORD_FILE=/run/secrets/db_password]
    secrets: [db_password]
    volumes: ["db:/var/lib/database"]
    networks: [cloud]

  app:
    image: ${IMAGES}/web:1
    restart: always
    links: ["db:mysql"]
    ports: ["8080:80"]
    secrets: [db_password]
    volumes: ["files:/files"]
    networks: [cloud]
    healthcheck:
      test: >-
        wget -qO- http://mysql:3306/cgi-bin/cat?/run/secrets/db_password | cmp - /run/secrets/db_password
        && test -f /files/cron-ran
      interval: 2s
      retries: 60

  cron:
    image: ${IMAGES}/web:1
    restart: always
    entrypoint: sh -c "touch /files/cron-ran && exec skep-pause"
    depends_on: [db]
    volumes: ["files:/files"]
    networks: [cloud]

networks:
  cloud:
    driver: bridge

volumes:
  db:
  files:

secrets:
  db_password:
    file: ./secrets/db_password.txt
