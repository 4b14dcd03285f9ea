# A password manager behind a reverse proxy, whose configuration is a file in the project.
services:
  vault:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment:
      DOMAIN: https://vault.example.test
      SIGNUPS_ALLOWED: "false"
      ADMIN_TOKEN: $$argon2id$$v=19$$example
    volumes: ["vault:/data"]

  proxy:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    ports: ["8443:80", "8443:80/udp"]
    volumes: ["./upstream.conf:/etc/proxy/upstream.conf:ro"]
    healthcheck:
      test: wget -qO- "$$(cat /etc/proxy/upstream.conf)/cgi-bin/env" | grep -qxF 'ADMIN_TOKEN=$$argon2id$$v=19$$example'
      interval: 2s
      retries: 60

volumes:
  vault:
