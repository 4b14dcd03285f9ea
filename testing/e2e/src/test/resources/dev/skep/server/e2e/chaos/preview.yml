services:
  app:
    image: "@WEB_IMAGE@"
    entrypoint: [skep-pause]
    network_mode: none
    volumes: ["data:/data", "old:/old"]
    deploy:
      placement: {constraints: ["node.hostname == @NODE@"]}
volumes:
  data: {}
  # The test creates this volume before the stack.
  old: {}
