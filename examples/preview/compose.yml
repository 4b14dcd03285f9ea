services:
  web:
    build: .
    x-skep:
      routes: ["${PREVIEW_HOST:-preview.localhost}:80"]
  db:
    image: redis:7
    volumes: ["data:/data"]

volumes:
  data:
