#!/bin/sh
# The `local` log driver drops the newline after a line longer than 16 KiB, so the next line is appended to it.
#
# Affects Docker Engine 20.10.24 (Debian 12). Requires root. The engine splits long lines into chunks,
# and this driver reports the last chunk to `docker logs` as partial. The `json-file` driver preserves
# the line endings. Docker Engine 28.5.2 (Debian sid) is correct with both drivers.
#
# Observed line lengths:
#   local: 40004
#   json-file: 40000 4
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

lengths() {
  docker run --name "$1" --network none --log-driver "$1" box /bin/busybox sh -c \
    'busybox head -c 40000 /dev/zero | busybox tr "\0" a; echo; echo next' >/dev/null
  echo "$1:" $(docker logs "$1" | awk '{ print length($0) }')
}
seen=$(lengths local; lengths json-file)
echo "$seen"
[ "$seen" = "local: 40004
json-file: 40000 4" ]
