services:
  web:
    image: "@WEB_IMAGE@"
    entrypoint: ["@ENTRYPOINT@"]
    environment: {VERSION: "@VERSION@"}
    deploy:
      update_config: {order: start-first}
    x-skep:
      routes: ["site.internal:80"]
