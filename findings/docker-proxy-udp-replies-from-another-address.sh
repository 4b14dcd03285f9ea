#!/bin/sh
# A published UDP port responds from the wrong address if the host has several IPv6 addresses.
#
# Affects Docker Engine 20.10.24 (Debian 12), but not 28.5.2. Requires root. docker-proxy relays IPv6 clients to
# containers that have only IPv4. It lets the kernel select the source of a response, so a client that has used another
# address of the host discards the response.
# Workaround: upgrade the engine, or publish the port in ingress mode.
#
# Expected: a request to fd99::100 gets a response from fd99::100.
# Observed: the response comes from ::1.
set -eu

if [ -z "${PROXY:-}" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  (cd "$work" && apt-get -qq download docker.io=20.10.24+dfsg1-1+deb12u1+b6 && dpkg -x ./*.deb .)
  PROXY=$work/usr/sbin/docker-proxy unshare --net "$0"
  exit
fi

ip link set lo up
ip address add fd99::100/128 dev lo nodad
"$PROXY" -proto udp -host-ip :: -host-port 5000 -container-ip 127.0.0.1 -container-port 5001 3>/dev/null &
trap 'kill $!' EXIT
until ss -Hlun | grep -q :5000; do kill -0 $!; sleep 0.1; done

seen=$(timeout 10 python3 -c '
from socket import *
container, client = socket(AF_INET, SOCK_DGRAM), socket(AF_INET6, SOCK_DGRAM)
container.bind(("127.0.0.1", 5001))
client.bind(("::1", 0))
client.sendto(b"hello", ("fd99::100", 5000))
container.sendto(*container.recvfrom(100))
print(client.recvfrom(100)[1][0])')
echo "the response comes from $seen"
[ "$seen" = ::1 ]
