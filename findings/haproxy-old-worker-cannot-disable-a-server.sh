#!/bin/sh
# After a reload, the old worker still sends new requests to a server, but refuses to disable that server.
#
# Affects HAProxy 2.6.12 (Debian 12). Requires python3. With "option idle-close-on-response", the old worker serves one
# more request on each idle connection. Expected: the master CLI, which addresses old workers by process ID, can take a
# server out of rotation there too. Instead, the command fails because a stopping proxy counts as disabled, and the next
# request reaches the server. Draining a server through the runtime API therefore misses these connections.
#
# Observed:
#   disable server in the old worker: Proxy is disabled.
#   next request on the old connection: HTTP/1.1 200 OK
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
defaults
  mode http
  option idle-close-on-response
  timeout connect 5s
  timeout client 30s
  timeout server 30s
listen web
  bind $work/web
  server app $work/app
END
tools/usr/sbin/haproxy -W -db -S "$work/master" -f "$work/haproxy.cfg" >log 2>&1 &
pid=$!
until [ -S web ] && [ -S master ]; do kill -0 "$pid" || { cat log; exit 1; }; sleep 0.1; done

seen=$(timeout 30 python3 - <<'END'
import re, socket, socketserver, threading, time
class App(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line == b"\r\n":
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
server = socketserver.ThreadingUnixStreamServer("app", App)
server.daemon_threads = True
threading.Thread(target=server.serve_forever, daemon=True).start()
def master(command):
    try:
        with socket.socket(socket.AF_UNIX) as cli:
            cli.connect("master")
            cli.sendall(command.encode() + b"\n")
            cli.shutdown(socket.SHUT_WR)
            return cli.makefile().read().strip()
    except ConnectionError:
        return ""
client = socket.socket(socket.AF_UNIX)
client.connect("web")
def request():
    client.sendall(b"GET / HTTP/1.1\r\nHost: app\r\n\r\n")
    return client.recv(4096).decode().splitlines()[0]
request()
master("reload")
while not (old := re.search(r"# old workers\n(\d+)", master("show proc"))) \
        or "Stopping: 1" not in master(f"@!{old[1]} show info"):
    time.sleep(0.1)
master("@1 disable server web/app")
print("disable server in the old worker:", master(f"@!{old[1]} disable server web/app"))
print("next request on the old connection:", request())
END
)
echo "$seen"
[ "$seen" = "disable server in the old worker: Proxy is disabled.
next request on the old connection: HTTP/1.1 200 OK" ]
