# The voting app. The voting page queues votes, a worker stores them in the database, and the results page counts them.
#
#   skep node update --label-add storage=yes HOST        # the node that stores the votes
#   skep apply -f examples/voting/stack.yml
#
# Vote on port 5000 of any node, and view the results on port 5001 of any node.
version: "3.13"

services:
  vote:
    image: ${VOTE_IMAGE:-dockersamples/examplevotingapp_vote}
    ports: ["5000:80"]
    x-skep:
      routes: [vote.localhost]            # HTTPS with a certificate from the cluster's CA
    networks: [front]
    healthcheck: &page
      test: [CMD-SHELL, "curl -fs http://127.0.0.1/ || wget -q -O /dev/null http://127.0.0.1/"]
      interval: 2s
      timeout: 10s
    deploy:
      replicas: 2
      update_config: {order: start-first}

  redis:
    image: ${REDIS_IMAGE:-redis:alpine}
    networks: [front]
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 2s

  worker:
    image: ${WORKER_IMAGE:-dockersamples/examplevotingapp_worker}
    networks: [front, back]

  db:
    image: ${POSTGRES_IMAGE:-postgres:15-alpine}
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: postgres         # the app's images expect this password
    networks: [back]
    volumes: ["votes:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 2s
    stop_grace_period: 30s
    deploy:
      placement:
        constraints: [node.labels.storage == yes]

  result:
    image: ${RESULT_IMAGE:-dockersamples/examplevotingapp_result}
    ports: ["5001:80"]
    networks: [back]
    healthcheck: *page
    deploy:
      update_config: {order: start-first}

networks:
  front: {}
  back: {}

volumes:
  votes: {}
