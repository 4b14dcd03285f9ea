services:
  merged:
    command: []
    environment: {REPLACED: override, REMOVED: !reset null}
    ports: ["18087:80"]
    dns_search: [two.test]
    networks:
      front: {aliases: [second-alias]}

volumes:
  merged: {labels: {com.example.volume: label}}
