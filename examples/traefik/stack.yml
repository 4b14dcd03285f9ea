# Traefik routes requests to the services that have `traefik.*` labels.
services:
  proxy:
    image: traefik:v3.7
    command:
      - --providers.swarm.endpoint=unix:///var/run/docker.sock
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.network=traefik_default
      - --entrypoints.web.address=:80
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy:
      placement: {constraints: [node.role == manager]}

  whoami:
    image: ${WHOAMI_IMAGE:-traefik/whoami:v1.11}
    deploy:
      replicas: 2
      labels:
        traefik.enable: "true"
        traefik.http.routers.whoami.rule: PathPrefix(`/`)
        traefik.http.services.whoami.loadbalancer.server.port: "80"
        # Use the service's virtual IP, so that rolling updates drop no requests.
        traefik.swarm.lbswarm: "true"
