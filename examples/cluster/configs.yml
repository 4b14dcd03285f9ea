# A standalone config that multiple stacks can share.
apiVersion: skep.dev/v1
kind: Config
metadata:
  name: motd
spec:
  content: |
    This host belongs to a skep.
