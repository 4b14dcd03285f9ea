services:
  web:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, -c, "cp /page /www/cgi-bin/ && chmod +x /www/cgi-bin/page && exec @ENTRYPOINT@"]
    environment: {VERSION: "@VERSION@"}
    configs: [{source: page, target: /page}]
    volumes: ["./version.txt:/project/version.txt:ro", "./content:/project/content:ro"]
    deploy:
      update_config: {order: start-first}
    x-skep:
      routes: ["site.internal:80"]
configs:
  page: {file: ./page.sh}
