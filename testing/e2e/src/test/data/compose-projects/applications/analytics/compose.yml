# Web analytics. An override file publishes the port, and a profile adds an optional service.
services:
  events:
    image: ${IMAGES}/web:1
    restart: always
    environment: [PORT=8123]
    ulimits:
      nofile: {soft: 4096, hard: 4096}
    configs:
      - {source: limits, target: /etc/events/limits.xml}
    volumes: ["events:/var/lib/events"]
    healthcheck:
      test: [CMD-SHELL, "grep -q threads /etc/events/limits.xml && wget -qO- http://127.0.0.1:8123/healthz"]
      interval: 2s
      start_period: 2m

  site:
    image: ${IMAGES}/web:1
    restart: always
    command: sh -c "wget -qO- http://events:8123/healthz && exec skep-web"
    depends_on:
      events: {condition: service_healthy}
    environment:
      - BASE_URL=${BASE_URL:?set BASE_URL in .env}
      - SECRET_KEY_BASE
      - SMTP_HOST
    healthcheck:
      test: test -n "$$SECRET_KEY_BASE" && wget -qO- http://127.0.0.1/healthz
      interval: 2s
      retries: 60

  mail:
    image: ${IMAGES}/web:1
    profiles: [mail]

configs:
  limits:
    content: <limits><threads>1</threads></limits>

volumes:
  events:
