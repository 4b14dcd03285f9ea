# A reverse proxy whose routes are configured with service labels.
services:
  proxy:
    image: traefik:v3.1
    command:
      - --providers.swarm=true
      - --entrypoints.web.address=:80
    ports:
      - {target: 80, published: 80, mode: host}
      - {target: 443, published: 443, mode: host}
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - certificates:/certs
    networks: [public]
    deploy:
      placement: {constraints: [node.role == manager]}
      labels:
        - traefik.enable=true
        - "traefik.http.routers.dash.rule=Host(`dash.example.org`)"
        - "traefik.http.middlewares.auth.basicauth.users=ops:$$apr1$$x$$y"
volumes: {certificates: {}}
networks: {public: {external: true}}
