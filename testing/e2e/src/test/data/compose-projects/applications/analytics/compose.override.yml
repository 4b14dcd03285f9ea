services:
  site:
    ports: ["8002:80"]
