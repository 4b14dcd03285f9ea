#!/bin/sh
# A container that exits while the engine's disk is full stays in the list of running containers, even after the disk
# has room again. An inspection of the same container shows that it has exited.
#
# Affects Docker Engine 20.10.24 (Debian 12). Requires root. The engine updates its list only after it has saved the
# container's state, and does not retry. Anything that looks for a volume's writers in the list then waits forever.
# Workaround: inspect each container that is listed as running.
#
# Expected: the list and the inspection agree, at the latest when the disk has room again.
# Observed:
#   list      running
#   inspect   exited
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
  # Rerun in new namespaces, so that the engine and its small disk do not affect the host.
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

mkdir data signals
mount -t tmpfs -o size=32m tmpfs data
dockerd --data-root "$WORK/data" --exec-root "$WORK/run" --pidfile "$WORK/pid" --host "$DOCKER_HOST" --storage-driver vfs \
  --bridge none >log 2>&1 &
until docker version >/dev/null 2>&1; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done

mkdir -p image/bin
cp tools/bin/busybox image/bin/
tar -C image -c . | docker import - box >/dev/null
docker run --detach --name db --network none --volume "$WORK/signals:/signals" box \
  /bin/busybox sh -c 'until [ -e /signals/exit ]; do /bin/busybox sleep 0.2; done' >/dev/null

cat /dev/zero >data/filler 2>/dev/null || true
touch signals/exit
docker wait db >/dev/null
docker inspect db >/dev/null # Returns when the engine has handled the exit.
rm data/filler
sleep 10

seen="list      $(docker ps --all --format '{{.State}}')
inspect   $(docker inspect --format '{{.State.Status}}' db)"
echo "$seen"
[ "$seen" = "list      running
inspect   exited" ]
