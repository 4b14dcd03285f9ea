# A service without a memory limit can exhaust the memory of its host.
apiVersion: skep.dev/v1
kind: Policy
metadata: {name: memory-limits}
spec:
  message: Set a memory limit for the service, such as 256m
  schema:
    properties:
      deploy:
        properties:
          resources:
            properties:
              limits:
                required: [memory]
