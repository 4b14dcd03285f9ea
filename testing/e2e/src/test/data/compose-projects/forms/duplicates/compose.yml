services:
  app:
    image: ${IMAGES}/pause:1
    environment: [A=1, A=2, A=1]
    env_file: [one.env, two.env, one.env]
    labels: [com.example.a=1, com.example.a=1]
    cap_add: [NET_ADMIN, NET_ADMIN]
    dns_search: [b.test, a.test, b.test]
    expose: [80, 80]
    tmpfs: [/scratch, /scratch]
    volumes: ["data:/data", "data:/data:rw"]
    secrets: [key, key]
    networks: {default: {aliases: [other, other]}}

volumes:
  data:

secrets:
  key: {file: one.env}
