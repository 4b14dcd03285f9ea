# A document archive. Its env file has quotes and comments, which docker stack would keep in the values.
services:
  broker:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment: {PORT: 6379}
    volumes: ["queue:/data"]

  webserver:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    depends_on: [broker]
    ports: ["8000:8000"]
    volumes: ["media:/media"]
    env_file: settings.env
    environment:
      PORT: 8000
      BROKER: http://broker:6379
    healthcheck:
      test: test "$$OCR_LANGUAGES/$$TIME_ZONE" = "eng deu/Europe/Berlin" && wget -qO- $$BROKER/healthz
      interval: 2s
      retries: 60

volumes:
  queue:
  media:
