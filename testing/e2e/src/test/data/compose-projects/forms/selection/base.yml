services:
  app: {image: "${IMAGES}/pause:1", environment: {FILE: base, BASE: "1"}}
