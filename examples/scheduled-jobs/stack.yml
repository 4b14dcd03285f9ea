services:
  db:
    image: redis:7-alpine

jobs:
  # Runs every night at 04:15 local time.
  report:
    image: redis:7-alpine
    command: [redis-cli, -h, db, info, keyspace]
    depends_on: [db]
    triggers:
      schedule:
        - cron: "15 4 * * *"
          timezone: Europe/Berlin
    x-skep:
      timeout: 5m
      retries: 2

  # Runs only with "skep job run".
  flush:
    image: redis:7-alpine
    command: [redis-cli, -h, db, flushall]
    triggers:
      manual: true
