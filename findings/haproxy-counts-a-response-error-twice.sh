#!/bin/sh
# A server's "eresp" counter increases by two for one request that the server closes without a response.
#
# Affects HAProxy 3.2.26 (Debian sid). Requires python3 and a Debian mirror in the apt sources. Expected: one failed
# request is one response error, as it is if the server does not respond in time. An error rate that is derived from the
# statistics is therefore too high, by a factor that depends on the kind of failure.
#
# Observed:
#   closes: 1 request, eresp 2
#   silent: 1 request, eresp 1
set -eu

work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || kill "$pid"; rm -rf "$work"' EXIT
cd "$work"
mkdir -p lists/partial archives/partial
mirror=$(apt-get indextargets --format '$(ORIGIN)/$(LABEL) $(REPO_URI)' | sed -n 's|^Debian/Debian ||p' | head -n 1)
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >sid.list
sid() {
  apt-get -qq -o Dir::Etc::SourceList="$work/sid.list" -o Dir::Etc::SourceParts=/dev/null -o Dir::State="$work" \
    -o Dir::State::Status=/dev/null -o Dir::Cache="$work" -o APT::Sandbox::User=root "$@"
}
sid update
sid download haproxy=3.2.26-1 libc6 libssl3t64 libcrypt1 liblua5.4-0 libpcre2-8-0 libjemalloc2 \
  libopentracing-c-wrapper0t64 libopentracing1 libstdc++6 libgcc-s1 zlib1g libzstd1
for package in *.deb; do dpkg -x "$package" tools; done
libraries=$(echo "$work"/tools/usr/lib/*-linux-gnu)

cat >haproxy.cfg <<END
global
  stats socket $work/admin
defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 1s
listen closes
  bind $work/closes
  server app $work/app
listen silent
  bind $work/silent
  server app $work/app
END
"$libraries"/ld-linux* --library-path "$libraries" tools/usr/sbin/haproxy -db -f haproxy.cfg &
pid=$!

seen=$(timeout 60 python3 - <<'END'
import csv, socket, time

app = socket.socket(socket.AF_UNIX)
app.bind("app")
app.listen()

def connect(name, text):
    while (client := socket.socket(socket.AF_UNIX)).connect_ex(name):
        time.sleep(0.1)
    client.sendall(text.encode())
    return client.makefile()

for name, status in ("closes", "502"), ("silent", "504"):
    response = connect(name, "GET / HTTP/1.1\r\nHost: app\r\nConnection: close\r\n\r\n")
    connection = app.accept()[0]
    connection.recv(4096)
    if name == "closes":
        connection.close()
    assert status in response.read()
for row in csv.DictReader(connect("admin", "show stat -1 4 -1\n")):
    print(f"{row['# pxname']}: {row['stot']} request, eresp {row['eresp']}")
END
)
echo "$seen"
[ "$seen" = "closes: 1 request, eresp 2
silent: 1 request, eresp 1" ]
