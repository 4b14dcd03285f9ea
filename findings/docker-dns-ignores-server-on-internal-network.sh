#!/bin/sh
# After a security update, the resolver ignores a `--dns` server that is inside the container's own internal network.
#
# Affects Docker Engine 20.10.24+dfsg1-1+deb12u2 (Debian 12). Requires root. The update stops the embedded resolver from
# forwarding the queries of a container that has only internal networks. That includes queries to a server which the
# container can reach itself. Engine 28.5 forwards those.
# Workaround: mount a resolv.conf that names the server.
#
# Expected: the same result in every case.
# Observed:
#   ordinary network, resolver   10.98.0.7
#   internal network, resolver   not found
#   internal network, directly   10.98.0.7
set -eu

if [ -z "${WORK:-}" ]; then
  WORK=$(mktemp -d)
  trap 'rm -rf "$WORK"' EXIT
  (
    cd "$WORK"
    apt-get -qq download docker.io=20.10.24+dfsg1-1+deb12u2 runc=1.1.5+ds1-1+deb12u1 \
      containerd=1.6.20~ds1-1+deb12u3 busybox-static=1:1.35.0-4+deb12u1+b1
    for package in *.deb; do dpkg -x "$package" tools; done
  )
  export WORK
  # Rerun in new namespaces, so that the networks do not affect the host.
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
ip link set lo up

dockerd --data-root "$WORK/data" --exec-root "$WORK/run" --pidfile "$WORK/pid" --host "$DOCKER_HOST" --storage-driver vfs \
  --bridge none >log 2>&1 &
until docker version >/dev/null 2>&1; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done

mkdir -p image/bin
cp tools/bin/busybox image/bin/
tar -C image -c . | docker import - box >/dev/null
docker network create --subnet 10.98.1.0/24 --gateway 10.98.1.1 ordinary >/dev/null
docker network create --subnet 10.98.2.0/24 --gateway 10.98.2.1 --internal internal >/dev/null

# Start a DNS server on both gateways that returns the same IPv4 address for every name.
perl -MSocket -e '
  socket(S, PF_INET, SOCK_DGRAM, 17); bind(S, sockaddr_in(53, INADDR_ANY)) or die $!;
  while ($who = recv(S, $asked, 512, 0)) {
    ($question, $type) = $asked =~ /^.{12}([^\0]*\0(..)..)/s;
    $answer = $type eq "\0\1" ? "\xc0\x0c\0\1\0\1\0\0\0\5\0\4" . inet_aton("10.98.0.7") : "";
    send(S, substr($asked, 0, 2) . "\x81\x80\0\1\0" . chr(length $answer > 0) . "\0\0\0\0$question$answer", 0, $who);
  }' &
names=$!

ask() { # Looks up a name on network $1, whose gateway is $2, at server $3.
  docker run --rm --network "$1" --dns "$2" --dns-opt timeout:5 box /bin/busybox nslookup db.test "$3" 2>&1 |
    grep -o '10\.98\.0\.7' || echo 'not found'
}

seen="ordinary network, resolver   $(ask ordinary 10.98.1.1 127.0.0.11)
internal network, resolver   $(ask internal 10.98.2.1 127.0.0.11)
internal network, directly   $(ask internal 10.98.2.1 10.98.2.1)"
echo "$seen"
[ "$seen" = "ordinary network, resolver   10.98.0.7
internal network, resolver   not found
internal network, directly   10.98.0.7" ]
