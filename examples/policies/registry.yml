# Allows only one registry. Image names without a registry refer to Docker Hub and are also rejected.
apiVersion: skep.dev/v1
kind: Policy
metadata: {name: our-registry}
spec:
  message: Push the image to registry.example.com and use it from there
  schema:
    properties:
      image: {pattern: '^registry\.example\.com/'}
