services:
  web:
    ports: ["8082:80"]
    deploy:
      replicas: 3

secrets:
  db_password:
    # The path is relative to the first file of the stack, which is in base/.
    file: ../production/db_password.age
