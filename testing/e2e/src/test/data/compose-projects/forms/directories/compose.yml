services:
  writer:
    image: ${IMAGES}/pause:1
    volumes: ["./data:/data", "./data/cache:/data/cache", "./missing:/usr/sbin"]
    healthcheck: {test: [CMD-SHELL, "touch /data/cache/written"], interval: 1s}
  reader:
    image: ${IMAGES}/pause:1
    volumes: ["./data/cache:/cache:ro"]
    depends_on: {writer: {condition: service_healthy}}
