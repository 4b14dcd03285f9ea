services:
  web:
    ports: ["8081:80"]
    deploy:
      replicas: 1

secrets:
  db_password:
    # The path is relative to the first file of the stack, which is in base/.
    file: ../staging/db_password.age
