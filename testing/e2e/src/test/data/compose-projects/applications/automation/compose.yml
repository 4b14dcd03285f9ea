# Home automation. The hub uses the host's network, and reaches the broker at a port on the loopback address.
services:
  broker:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    environment: {PORT: 1883}
    ports: ["127.0.0.1:1883:1883"]
    volumes: ["./broker.conf:/etc/broker.conf:ro"]

  hub:
    image: ${IMAGES}/web:1
    restart: unless-stopped
    network_mode: host
    privileged: true
    environment: {PORT: 8123, TZ: Europe/Berlin}
    volumes: ["hub:/config"]
    stop_grace_period: 30s
    healthcheck:
      test: wget -qO- http://127.0.0.1:1883/cgi-bin/cat?/etc/broker.conf | grep -q listener
      interval: 2s
      retries: 60

  radio:
    image: ${IMAGES}/pause:1
    restart: unless-stopped
    user: "1000:1000"
    group_add: ["20"]
    devices: ["/dev/zero:/dev/ttyUSB0"]
    healthcheck:
      test: test -c /dev/ttyUSB0 && wget -qO- http://broker:1883/healthz
      interval: 2s
      retries: 60

volumes:
  hub:
