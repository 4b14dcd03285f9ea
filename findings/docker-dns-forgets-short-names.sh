#!/bin/sh
# Setting `ndots:1` prevents a container from resolving short names, although it is the default in resolv.conf(5).
#
# Affects Docker Engine 20.10.24 (Debian 12). Requires root. The embedded DNS resolver forwards names
# without a dot to the `--dns` server only if `ndots` is not set, regardless of its value. A container
# without `--dns-opt` inherits the options in the host's /etc/resolv.conf, so the same image can resolve
# its database on one host and fail on another.
# Workaround: set any other option, such as `timeout:5`, which replaces the host's options.
#
# Expected: the same result in every case.
# Observed:
#   no option       192.0.2.7
#   timeout:5       192.0.2.7
#   ndots:1         not found
#   ndots:0         not found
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
  # Rerun in new namespaces, so that the network and resolv.conf changes do not affect the host.
  unshare --net --mount "$0"
  exit
fi

stop() {
  [ -z "${names:-}" ] || kill "$names"
  [ ! -s "$WORK/pid" ] || kill "$(cat "$WORK/pid")"
  while [ -e "$WORK/pid" ]; do sleep 0.2; done
}
trap stop EXIT

cd "$WORK"
PATH=$WORK/tools/usr/sbin:$WORK/tools/usr/bin:$WORK/tools/bin:$PATH
export PATH DOCKER_HOST="unix://$WORK/socket"

echo 'nameserver 192.0.2.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf
ip link set lo up

dockerd --data-root "$WORK/data" --exec-root "$WORK/run" --pidfile "$WORK/pid" --host "$DOCKER_HOST" --storage-driver vfs \
  --bridge none >log 2>&1 &
until docker version >/dev/null 2>&1; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done

mkdir -p image/bin
cp tools/bin/busybox image/bin/
tar -C image -c . | docker import - box >/dev/null
docker network create --subnet 198.51.100.0/24 --gateway 198.51.100.1 net >/dev/null

# Start a DNS server that returns the same IPv4 address for every name.
perl -MSocket -e '
  socket(S, PF_INET, SOCK_DGRAM, 17); bind(S, sockaddr_in(53, inet_aton("198.51.100.1"))) or die $!;
  while ($who = recv(S, $asked, 512, 0)) {
    ($question, $type) = $asked =~ /^.{12}([^\0]*\0(..)..)/s;
    $answer = $type eq "\0\1" ? "\xc0\x0c\0\1\0\1\0\0\0\5\0\4" . inet_aton("192.0.2.7") : "";
    send(S, substr($asked, 0, 2) . "\x81\x80\0\1\0" . chr(length $answer > 0) . "\0\0\0\0$question$answer", 0, $who);
  }' &
names=$!

ask() {
  docker run --rm --network net --dns 198.51.100.1 "$@" box /bin/busybox nslookup db 2>&1 |
    grep -o '192\.0\.2\.7' || echo 'not found'
}

seen="no option       $(ask)
timeout:5       $(ask --dns-opt timeout:5)
ndots:1         $(ask --dns-opt ndots:1)
ndots:0         $(ask --dns-opt ndots:0)"
echo "$seen"
[ "$seen" = "no option       192.0.2.7
timeout:5       192.0.2.7
ndots:1         not found
ndots:0         not found" ]
