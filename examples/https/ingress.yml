# Optional settings for the proxy that serves all routes.
apiVersion: skep.dev/v1
kind: Ingress
metadata:
  name: default
spec:
  accessLog: true
  acme:
    # The staging server has higher rate limits, but browsers do not trust its certificates.
    # Remove this line when the routes work.
    directory: https://acme-staging-v02.api.letsencrypt.org/directory
