# Runs six tasks to completion, in parallel if the cluster has enough capacity.
version: "3.13"

services:
  resize:
    image: ${JOB_IMAGE:-busybox:stable}
    command: [sh, -c, "echo working on part {{.Task.Slot}} && sleep 5"]
    deploy:
      mode: replicated-job
      replicas: 6
      restart_policy:
        condition: on-failure
        max_attempts: 3
