# Settings that a test host might not be able to satisfy. If the engine rejects one, both tools must get the same error.
x-pause: &pause
  image: ${IMAGES}/pause:1

services:
  gpu-count:
    <<: *pause
    gpus: [{driver: example, count: 1, capabilities: [compute], options: {mode: shared}}]
  gpu-ids:
    <<: *pause
    gpus: [{driver: example, device_ids: ["0"]}]
  device-count:
    <<: *pause
    deploy:
      resources:
        reservations:
          devices: [{driver: example, count: 1, capabilities: [gpu], options: {mode: shared}}]
  device-ids:
    <<: *pause
    deploy:
      resources:
        reservations:
          devices: [{driver: example, device_ids: ["0"], capabilities: [gpu]}]
  storage: {<<: *pause, storage_opt: {size: 1G}}
  real-time: {<<: *pause, cpu_rt_period: 1000, cpu_rt_runtime: 2000}
  block-weight: {<<: *pause, blkio_config: {weight: 300}}
  ipv6-address:
    <<: *pause
    networks: {default: {ipv6_address: "2001:db8::5"}}
  missing-directory: {<<: *pause, volumes: ["${HOST_DIRECTORY}/missing:/data"]}
  missing-volume: {<<: *pause, volumes: ["missing:/data"]}
  constraint:
    <<: *pause
    deploy: {placement: {constraints: [node.labels.zone == none]}}
  reservation: {<<: *pause, mem_reservation: 4096g}
  generic-resource:
    <<: *pause
    deploy:
      resources:
        reservations:
          generic_resources: [{discrete_resource_spec: {kind: license, value: 1}}]

volumes:
  missing: {external: true}
