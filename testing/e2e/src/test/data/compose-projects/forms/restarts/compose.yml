# Each run appends a line to a file on the host.
x-run: &run
  image: ${IMAGES}/pause:1
  volumes: ["${HOST_DIRECTORY}:/host"]
  entrypoint: [sh, -c, 'echo >> "/host/$$0"']

services:
  always: {<<: *run, command: [always], deploy: {restart_policy: {condition: always}}}
  unless-stopped: {<<: *run, command: [unless-stopped], deploy: {restart_policy: {condition: unless-stopped}}}
  never: {<<: *run, command: [never], deploy: {restart_policy: {condition: "no"}}}
  any: {<<: *run, command: [any], restart: any}
  migrate: {<<: *run, command: [migrate]}
  none:
    <<: *run
    command: [none]
    restart: none
    depends_on: {migrate: {condition: service_completed_successfully}}
