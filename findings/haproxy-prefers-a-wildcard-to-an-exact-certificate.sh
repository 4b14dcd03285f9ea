#!/bin/sh
# HAProxy serves a wildcard's ECDSA certificate for a host that has its own RSA certificate.
#
# Affects HAProxy 2.6.12 (Debian 12). Requires openssl and curl. Expected: the certificate list's entry for the exact
# name wins over that of the wildcard. It does so only if the key types are equal, because HAProxy collects the matches
# of both names, and then prefers ECDSA. A negative filter on the wildcard's entry restores the expected choice.
#
# Observed:
#   without a filter: CN=wildcard
#   with a filter: CN=exact
set -eu

work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || kill "$pid"; rm -rf "$work"' EXIT
cd "$work"
apt-get -qq download haproxy=2.6.12-1+deb12u3 liblua5.3-0 libopentracing-c-wrapper0 libopentracing1 2>/dev/null
for package in *.deb; do dpkg -x "$package" tools; done
LD_LIBRARY_PATH=$(echo "$work"/tools/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH

openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=exact -keyout exact.pem.key -out exact.pem 2>/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=wildcard \
  -keyout wildcard.pem.key -out wildcard.pem 2>/dev/null
printf 'exact.pem a.example.com\nwildcard.pem *.example.com\n' >plain.list
printf 'exact.pem a.example.com\nwildcard.pem *.example.com !a.example.com\n' >filtered.list
cat >haproxy.cfg <<END
frontend tls
  mode http
  timeout client 30s
  bind $work/plain ssl crt-list plain.list strict-sni
  bind $work/filtered ssl crt-list filtered.list strict-sni
END
tools/usr/sbin/haproxy -db -f haproxy.cfg >log 2>&1 &
pid=$!
until [ -S plain ] && [ -S filtered ]; do kill -0 "$pid" || { cat log; exit 1; }; sleep 0.1; done

subject() {
  curl -skv --noproxy '*' --unix-socket "$1" https://a.example.com 2>&1 | sed -n 's/.*subject: //p'
}
seen="without a filter: $(subject plain)
with a filter: $(subject filtered)"
echo "$seen"
[ "$seen" = "without a filter: CN=wildcard
with a filter: CN=exact" ]
