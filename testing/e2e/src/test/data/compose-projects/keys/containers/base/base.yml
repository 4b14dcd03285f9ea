services:
  base:
    image: ${IMAGES}/pause:1
    env_file: base.env
    environment: {LEVEL: base, INHERITED: "yes"}
    cap_add: [NET_ADMIN]
