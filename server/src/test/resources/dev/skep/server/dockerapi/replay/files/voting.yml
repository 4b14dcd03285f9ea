version: "3.9"
services:
  vote:
    image: busybox:latest
    command: sleep 100000
    networks: [frontend]
    ports: ["8080:80"]
    deploy: {replicas: 2}
  result:
    image: busybox:latest
    command: sleep 100000
    networks: [backend]
    ports: ["8081:80"]
  worker:
    image: busybox:latest
    command: sleep 100000
    networks: [backend, frontend]
    deploy: {replicas: 2}
  redis:
    image: busybox:latest
    command: sleep 100000
    networks: [frontend]
  db:
    image: busybox:latest
    command: sleep 100000
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: postgres
    networks: [backend]
    volumes: ["db-data:/var/lib/postgresql/data"]
networks:
  frontend: {}
  backend: {}
volumes:
  db-data: {}
