# Replace the name with the hostname of the node that stores the databases.
apiVersion: skep.dev/v1
kind: Node
metadata:
  name: db1
  labels:
    storage: database
