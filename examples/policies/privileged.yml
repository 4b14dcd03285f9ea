# A privileged container has full control of its host.
apiVersion: skep.dev/v1
kind: Policy
metadata: {name: nothing-privileged}
spec:
  message: Use cap_add or devices to request only the capabilities or devices that the service needs
  schema:
    properties:
      privileged: {const: false}
