#!/bin/sh
# `docker image prune --all` removes tags of an image that is in use, including the tag that its container was created from.
#
# Affects Docker Engine 20.10.24 (Debian 12) with the classic image store. Requires root. The command is documented to
# remove only images without containers. It removes every tag except the one that sorts last.
# Workaround: give the tag that must remain a name that sorts last.
#
# Expected tags: latest other
# Observed tags: other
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

docker tag box:latest box:other
docker create --network none box:latest /bin/busybox true >/dev/null
docker image prune --all --force
seen=$(docker images --format '{{.Tag}}' box)
echo "tags: $seen"
[ "$seen" = other ]
