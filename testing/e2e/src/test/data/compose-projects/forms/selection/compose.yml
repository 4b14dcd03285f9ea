# COMPOSE_FILE takes precedence over this file.
services:
  app: {image: "${IMAGES}/pause:1", environment: {FILE: default}}
