#!/bin/sh
# An IPv4 address in the `host-gateway-ip` key of daemon.json appears as an IPv6 address in a container's /etc/hosts.
#
# Affects Docker Engine 28.5.2, which must be on the PATH. Requires root, the Docker CLI, and busybox-static.
# Workaround: use the newer key `host-gateway-ips`.
#
# Expected: 127.0.0.9 with both keys.
# Observed:
#   host-gateway-ip    ::ffff:127.0.0.9
#   host-gateway-ips   127.0.0.9
set -eu

if [ -z "${WORK:-}" ]; then
  WORK=$(mktemp -d)
  trap 'rm -rf "$WORK"' EXIT
  export WORK
  # Rerun in new namespaces, so that the engine does not affect the host.
  unshare --net --mount "$0"
  exit
fi

cd "$WORK"
export DOCKER_HOST="unix://$WORK/socket"
mount -t tmpfs tmpfs /run
mkdir image
cp "$(command -v busybox)" image/

address() (
  echo "$1" >daemon.json
  dockerd --config-file daemon.json --data-root "$WORK/data" --host "$DOCKER_HOST" --storage-driver vfs >log 2>&1 &
  trap 'kill $!; wait' EXIT
  until docker version >/dev/null 2>&1; do kill -0 $! || { cat log >&2; exit 1; }; sleep 0.2; done
  tar -C image -c . | docker import - box >/dev/null
  docker run --rm --add-host gateway:host-gateway box /busybox grep gateway /etc/hosts | cut -f1
)

seen="host-gateway-ip    $(address '{"host-gateway-ip": "127.0.0.9"}')
host-gateway-ips   $(address '{"host-gateway-ips": ["127.0.0.9"]}')"
echo "$seen"
[ "$seen" = "host-gateway-ip    ::ffff:127.0.0.9
host-gateway-ips   127.0.0.9" ]
