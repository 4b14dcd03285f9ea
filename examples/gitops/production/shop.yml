# Merges the base file with the settings of this environment.
apiVersion: skep.dev/v1
kind: Stack
metadata:
  name: shop-production
file: [../base/shop.yml, overrides.yml]
