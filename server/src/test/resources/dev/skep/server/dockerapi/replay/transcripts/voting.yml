version: "3"
services:
  vote:
    image: dockersamples/examplevotingapp_vote:before
    depends_on: [redis]
    networks: [frontend]
    ports: ["5000:80"]
    deploy:
      replicas: 2
      update_config: {parallelism: 2}
      restart_policy: {condition: on-failure}
  result:
    image: dockersamples/examplevotingapp_result:before
    depends_on: [db]
    networks: [backend]
    ports: ["5001:80"]
  worker:
    image: dockersamples/examplevotingapp_worker
    networks: [frontend, backend]
    deploy:
      labels: [APP=VOTING]
      placement: {constraints: [node.role == manager]}
      restart_policy: {condition: on-failure, delay: 10s, max_attempts: 3, window: 120s}
  redis:
    image: redis:alpine
    networks: [frontend]
    ports: ["6379"]
  db:
    image: postgres:9.4
    networks: [backend]
    volumes: ["db-data:/var/lib/postgresql/data"]
    deploy:
      placement: {constraints: [node.role == manager]}
  visualizer:
    image: dockersamples/visualizer:stable
    ports: ["8080:8080"]
    stop_grace_period: 1m30s
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy:
      placement: {constraints: [node.role == manager]}
networks:
  frontend:
  backend:
volumes:
  db-data:
