services:
  included:
    image: ${IMAGES}/pause:1
