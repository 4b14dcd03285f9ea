name: autoscale

services:
  web:
    image: nginx:1.29-alpine
    ports:
      - "8080:80"
    healthcheck:
      test: ["CMD", "wget", "-q", "--spider", "http://127.0.0.1/"]
      interval: 5s
    deploy:
      resources:
        reservations:
          cpus: "0.05"
    x-skep:
      autoscale:
        min: 2
        max: 6
        cpu: 70%
        scale_down_window: 1m
