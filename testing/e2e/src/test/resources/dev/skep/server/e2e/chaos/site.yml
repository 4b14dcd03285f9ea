services:
  web:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, -c, "cp /page /www/cgi-bin/ && chmod +x /www/cgi-bin/page && exec @ENTRYPOINT@"]
    environment: {VERSION: "@VERSION@"}
    configs: [{source: page, target: /page}]
    volumes: ["./version.txt:/project/version.txt:ro", "./content:/project/content:ro"]
    healthcheck: {test: [CMD, nc, 127.0.0.1, "80", -e, "true"], interval: 30s, timeout: 20s, start_period: 3m}
    deploy:
      update_config: {order: start-first}
    x-skep:
      routes: ["site.internal:80"]
configs:
  page: {file: ./page.sh}
