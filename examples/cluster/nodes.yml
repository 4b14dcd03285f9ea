# Node labels and availability. Identify each node by its hostname or ID.
apiVersion: skep.dev/v1
kind: Node
metadata:
  name: host1
  labels:
    disk: ssd
    rack: a
---
apiVersion: skep.dev/v1
kind: Node
metadata:
  name: host2
  labels:
    disk: hdd
    rack: b
spec:
  availability: active
