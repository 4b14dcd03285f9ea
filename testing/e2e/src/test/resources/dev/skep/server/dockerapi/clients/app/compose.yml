services:
  web:
    build:
      context: .
      args: [IMAGE]
    entrypoint: [sh, -c, "echo made by compose; exec sleep 1000"]
