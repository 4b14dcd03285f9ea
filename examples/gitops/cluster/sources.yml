# Each environment has its own source, which can change only its own stack.
apiVersion: skep.dev/v1
kind: GitSource
metadata:
  name: staging
spec:
  url: https://git.example.com/acme/cluster.git
  ref: {branch: main}
  path: staging
  prune: true
  stacks: [shop-staging]
---
apiVersion: skep.dev/v1
kind: GitSource
metadata:
  name: production
spec:
  url: https://git.example.com/acme/cluster.git
  ref: {branch: main}
  path: production
  prune: true
  selfHeal: true
  stacks: [shop-production]
