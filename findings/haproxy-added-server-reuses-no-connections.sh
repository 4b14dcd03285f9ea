#!/bin/sh
# A server that is added at runtime reuses no connections, although the same line in the configuration file does.
#
# Affects HAProxy 2.6.12 (Debian 12). Requires python3. Expected: with "http-reuse always", "add server" pools idle
# connections like a configured server. Instead, each client gets a new backend connection, without a warning, until the
# command also sets the pool options to their documented defaults.
#
# Observed:
#   configured: 5 requests, 1 connections
#   added: 5 requests, 5 connections
#   pooled: 5 requests, 1 connections
set -eu

work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || kill "$pid"; rm -rf "$work"' EXIT
cd "$work"
apt-get -qq download haproxy=2.6.12-1+deb12u3 liblua5.3-0 libopentracing-c-wrapper0 libopentracing1 2>/dev/null
for package in *.deb; do dpkg -x "$package" tools; done
LD_LIBRARY_PATH=$(echo "$work"/tools/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH

cat >haproxy.cfg <<END
global
  nbthread 1
  stats socket $work/admin level admin
defaults
  mode http
  balance roundrobin
  http-reuse always
  timeout connect 5s
  timeout client 30s
  timeout server 30s
listen configured
  bind $work/configured
  server app $work/app
listen added
  bind $work/added
listen pooled
  bind $work/pooled
END
tools/usr/sbin/haproxy -db -f haproxy.cfg >log 2>&1 &
pid=$!
until [ -S pooled ] && [ -S admin ]; do kill -0 "$pid" || { cat log; exit 1; }; sleep 0.1; done

seen=$(python3 - "$work" <<'END'
import socket, socketserver, sys, threading
connections = []
class App(socketserver.StreamRequestHandler):
    def handle(self):
        connections.append(1)
        for line in self.rfile:
            if line == b"\r\n":
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
server = socketserver.ThreadingUnixStreamServer("app", App)
server.daemon_threads = True
threading.Thread(target=server.serve_forever, daemon=True).start()
def send(path, text):
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(path)
        client.sendall(text.encode())
        return client.makefile().read()
for name, options in ("added", ""), ("pooled", "pool-max-conn -1 pool-purge-delay 5s"):
    send("admin", f"add server {name}/app {sys.argv[1]}/app {options}\n")
    send("admin", f"enable server {name}/app\n")
for name in "configured", "added", "pooled":
    connections.clear()
    for _ in range(5):
        assert " 200 " in send(name, "GET / HTTP/1.1\r\nHost: app\r\nConnection: close\r\n\r\n")
    print(f"{name}: 5 requests, {len(connections)} connections")
END
)
echo "$seen"
[ "$seen" = "configured: 5 requests, 1 connections
added: 5 requests, 5 connections
pooled: 5 requests, 1 connections" ]
