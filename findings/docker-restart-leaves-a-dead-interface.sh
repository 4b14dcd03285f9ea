#!/bin/sh
# An engine that starts after a crash kills the containers that still run, but leaves their interfaces on the bridge for
# as long as the kernel retransmits on their closed connections. The next container gets the same IP and MAC address, so
# the bridge has two ports for one address.
#
# Affects Docker Engine 20.10.24 (Debian 12). Requires root. After an ordinary "docker kill", the engine deletes the
# interface itself. Workaround: bring down the older of two ports that have the same address.
#
# Expected: one port for one running container.
# Observed:
#   after docker kill     1 container at 172.17.0.2, 1 ports
#   after engine crash    1 container at 172.17.0.2, 2 ports
set -eu

if [ -z "${WORK:-}" ]; then
  WORK=$(mktemp -d)
  trap 'rm -rf "$WORK"' EXIT
  (
    cd "$WORK"
    apt-get -qq download docker.io=20.10.24+dfsg1-1+deb12u1+b6 runc=1.1.5+ds1-1+deb12u1 \
      containerd=1.6.20~ds1-1+deb12u3 busybox-static=1:1.35.0-4+deb12u1+b1
    for package in *.deb; do dpkg -x "$package" tools; done
  )
  export WORK
  # Rerun in new namespaces, so that the engine and its bridge do not affect the host.
  unshare --net --mount --pid --fork --mount-proc "$0"
  exit
fi

cd "$WORK"
PATH=$WORK/tools/usr/sbin:$WORK/tools/usr/bin:$WORK/tools/bin:$PATH
export PATH DOCKER_HOST="unix://$WORK/socket"
mount -t tmpfs tmpfs /run

start_engine() {
  dockerd --data-root "$WORK/data" --exec-root "$WORK/run" --pidfile "$WORK/pid" --host "$DOCKER_HOST" \
    --storage-driver vfs --iptables=false --bip 172.17.0.1/24 >>log 2>&1 &
  engine=$!
  until docker version >/dev/null 2>&1; do kill -0 $engine || { cat log; exit 1; }; sleep 0.2; done
}

# Starts a container with a connection whose peer no longer responds.
start_client() {
  ip route flush type blackhole
  busybox nc -l -p 9000 -e busybox sleep 600 &
  sleep 0.5
  docker run --detach --name client --stop-signal KILL box /bin/busybox nc 172.17.0.1 9000 -e /bin/busybox sleep 600 >/dev/null
  sleep 1
  ip route add blackhole 172.17.0.2/32
}

report() {
  docker rm client >/dev/null
  docker run --detach --name next box /bin/busybox sleep 600 >/dev/null
  printf '%-21s %s container at %s, %s ports\n' "$1" "$(docker ps --quiet | wc -l)" \
    "$(docker inspect --format '{{.NetworkSettings.IPAddress}}' next)" "$(ip -o link show master docker0 | wc -l)"
  docker rm --force next >/dev/null
}

ip link set lo up
start_engine
mkdir -p image/bin
cp tools/bin/busybox image/bin/
tar -C image -c . | docker import - box >/dev/null

start_client
docker kill client >/dev/null
report 'after docker kill' >seen

start_client
kill -9 $engine
wait $engine || true
rm -f pid
start_engine
report 'after engine crash' >>seen
kill $engine
wait $engine

cat seen
[ "$(cat seen)" = "after docker kill     1 container at 172.17.0.2, 1 ports
after engine crash    1 container at 172.17.0.2, 2 ports" ]
