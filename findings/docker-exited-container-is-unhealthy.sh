#!/bin/sh
# A healthy container that exits with code 0 is reported as unhealthy, although no health check failed.
#
# Affects Docker Engine 20.10.24 (Debian 12). Requires root. The engine sets the health status when
# the container stops, and sends no `health_status` event for it. A program that inspects an exited
# container therefore cannot tell a crash or a normal exit from a failed health check.
# Workaround: read the health status only while the container runs.
#
# Expected: the last status, healthy, is kept.
# Observed:
#   running   healthy, failing streak 0
#   exited    unhealthy, failing streak 0, exit code 0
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
  # Rerun in new namespaces, so that the engine does not change the network of the host.
  unshare --net --mount "$0"
  exit
fi

stop() {
  [ ! -s "$WORK/pid" ] || kill "$(cat "$WORK/pid")"
  while [ -e "$WORK/pid" ]; do sleep 0.2; done
}
trap stop EXIT

cd "$WORK"
PATH=$WORK/tools/usr/sbin:$WORK/tools/usr/bin:$WORK/tools/bin:$PATH
export PATH DOCKER_HOST="unix://$WORK/socket"

ip link set lo up

dockerd --data-root "$WORK/data" --exec-root "$WORK/run" --pidfile "$WORK/pid" --host "$DOCKER_HOST" --storage-driver vfs \
  --bridge none >log 2>&1 &
until docker version >/dev/null 2>&1; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done

mkdir -p image/bin
cp tools/bin/busybox image/bin/sh
tar -C image -c . | docker import - box >/dev/null

docker run --detach --name app --network none --health-cmd 'exit 0' --health-interval 5s \
  box /bin/sh -c 'until [ -e /done ]; do sleep 0.1; done' >/dev/null
health() {
  docker inspect --format "{{.State.Health.Status}}, failing streak {{.State.Health.FailingStreak}}$1" app
}
while health '' | grep -q starting; do sleep 0.2; done
running=$(health '')
docker exec app /bin/sh -c ': >/done'
docker wait app >/dev/null

seen="running   $running
exited    $(health ', exit code {{.State.ExitCode}}')"
echo "$seen"
[ "$seen" = "running   healthy, failing streak 0
exited    unhealthy, failing streak 0, exit code 0" ]
