# Each run appends a line to a file on the host. The line lists the places that still have the previous run's data.
x-run: &run
  image: ${IMAGES}/pause:1
  volumes: ["${HOST_DIRECTORY}:/host"]
  entrypoint:
    - sh
    - -c
    - |
      echo $$(ls /tmp/mark /named/mark /anonymous/mark 2>/dev/null) >> "/host/$$0"
      touch /tmp/mark /named/mark /anonymous/mark 2>/dev/null
      exec "$$@"

services:
  default-success: {<<: *run, command: [default-success, "true"]}
  default-failure: {<<: *run, command: [default-failure, "false"]}
  no-success: {<<: *run, restart: "no", command: [no-success, "true"]}
  no-failure: {<<: *run, restart: "no", command: [no-failure, "false"]}
  unless-stopped: {<<: *run, restart: unless-stopped, command: [unless-stopped, "true"]}
  on-failure-success: {<<: *run, restart: on-failure, command: [on-failure-success, "true"]}
  on-failure-failure: {<<: *run, restart: on-failure, command: [on-failure-failure, "false"]}
  on-failure-once: {<<: *run, restart: "on-failure:1", command: [on-failure-once, "false"]}
  always:
    <<: *run
    restart: always
    command: [always, "true"]
    volumes: ["${HOST_DIRECTORY}:/host", "named:/named", /anonymous]
  policy-none:
    <<: *run
    restart: always
    deploy: {restart_policy: {condition: none}}
    command: [policy-none, "false"]
  policy-once:
    <<: *run
    deploy: {restart_policy: {condition: on-failure, max_attempts: 1, delay: 1s}}
    command: [policy-once, "false"]
  unhealthy:
    <<: *run
    restart: always
    command: [unhealthy, skep-pause]
    healthcheck: {test: [CMD, "false"], interval: 1s, retries: 2}

volumes:
  named:
