#!/bin/sh
# The mode of a tmpfs mount is ignored if the target directory exists in the image.
#
# Affects Docker Engine 20.10.24 with runc 1.1.5 (Debian 12). Requires root. `--tmpfs /etc:mode=1777`
# and `--mount type=tmpfs,target=/etc,tmpfs-mode=1777` are accepted without a warning, and mount(8)
# lists the option. However, the directory keeps mode 755 from the image, because runc restores that mode
# after mounting. The owner (uid=) is applied as requested. If a service cannot write to its /run, setting
# a mode does not help: use a different path or a different image.
#
# Observed:
#   /new 1777 0
#   /etc 755 5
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

mkdir -p image/bin image/etc
cp tools/bin/busybox image/bin/
chmod 755 image/etc
tar -C image -c . | docker import - box >/dev/null

seen=$(docker run --rm --network none --tmpfs /new:mode=1777 --tmpfs /etc:mode=1777,uid=5 box \
  /bin/busybox stat -c '%n %a %u' /new /etc)
echo "$seen"
[ "$seen" = "/new 1777 0
/etc 755 5" ]
