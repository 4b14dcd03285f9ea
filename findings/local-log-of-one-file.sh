#!/bin/sh
# The `local` log driver rejects `max-file=1` unless compression is also disabled.
#
# Affects Docker Engine 20.10.24 (Debian 12). Requires root. According to the driver's documentation,
# `max-file` is valid on its own. The container is created but fails to start, because compression is
# enabled by default and applies only to rotated files. `json-file` is not affected, because it disables
# compression by default. In a cluster, every replacement container fails in the same way.
#
# Observed:
#   failed to initialize logging driver: compression cannot be enabled when max file count is 1
#   with compress=false it runs
set -eu

work=$(mktemp -d)
stop() {
  [ ! -s "$work/pid" ] || kill "$(cat "$work/pid")"
  while [ -e "$work/pid" ]; do sleep 0.2; done
  rm -rf "$work"
}
trap stop EXIT

cd "$work"
apt-get -qq download docker.io=20.10.24+dfsg1-1+deb12u1+b6 runc=1.1.5+ds1-1+deb12u1 \
  containerd=1.6.20~ds1-1+deb12u3 busybox-static=1:1.35.0-4+deb12u1+b1
for package in *.deb; do dpkg -x "$package" tools; done
PATH=$work/tools/usr/sbin:$work/tools/usr/bin:$work/tools/bin:$PATH
export PATH DOCKER_HOST="unix://$work/socket"

dockerd --data-root "$work/data" --exec-root "$work/run" --pidfile "$work/pid" --host "$DOCKER_HOST" --storage-driver vfs \
  --bridge none --iptables=false --ip-masq=false --ip-forward=false >log 2>&1 &
until docker version >/dev/null 2>&1; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done

mkdir -p image/bin
cp tools/bin/busybox image/bin/
tar -C image -c . | docker import - box >/dev/null

seen=$(docker run --network none --log-driver local --log-opt max-file=1 box /bin/busybox true 2>&1 |
  grep -o 'failed to initialize.*')
echo "$seen"
[ "$seen" = \
  "failed to initialize logging driver: compression cannot be enabled when max file count is 1." ]
docker run --rm --network none --log-driver local --log-opt max-file=1 --log-opt compress=false box \
  /bin/busybox echo "with compress=false it runs"
