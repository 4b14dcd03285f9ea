name: https

services:
  web:
    image: nginx:1.27
    deploy:
      replicas: 2
    x-skep:
      routes:
        # The short form is HOST[:PORT][/PATH]. PORT is the container port, 80 by default.
        - shop.example.com
        - host: www.shop.example.com
          redirect: https://shop.example.com

  api:
    image: traefik/whoami:v1.10
    command: [--port, "8000"]
    x-skep:
      routes:
        # A request for /api/orders reaches the container as /orders.
        - host: shop.example.com
          path: /api
          port: 8000
          strip_prefix: true
          timeout: 2m
        - host: admin.shop.example.com
          port: 8000
          basic_auth: admin_users
          allow: [10.0.0.0/8, 192.168.0.0/16]

secrets:
  admin_users:
    external: true
