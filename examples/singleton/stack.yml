# A service that runs at most one task, and a service that stops when its node cannot reach a manager.
#
#   skep apply -f examples/singleton/stack.yml
#   skep service ps singleton_ledger      # if its node is disconnected, shows when the replacement can start
name: singleton

services:
  ledger:
    image: ${LEDGER_IMAGE:-skep/web:1}
    stop_grace_period: 5s
    x-skep:
      singleton: true
      singleton_lease: 15s
    deploy:
      replicas: 1
      update_config:
        order: stop-first

  feed:
    image: ${LEDGER_IMAGE:-skep/web:1}
    stop_grace_period: 5s
    x-skep:
      disconnect: stop
      disconnect_after: 30s
    deploy:
      replicas: 2
