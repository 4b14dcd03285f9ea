"""A Docker Engine plugin that is a volume driver and a log driver: plugin.py SOCKET VOLUME_DIRECTORY LOG_FILE."""
import http.server, json, os, shutil, signal, socketserver, sys, threading

address, volumes, log = sys.argv[1:]


def copy_log(fifo):
    with open(fifo, 'rb', buffering=0) as source, open(log, 'ab', buffering=0) as target:
        shutil.copyfileobj(source, target)


def respond(method, request):
    name = request.get('Name', '')
    path = os.path.join(volumes, name)
    if method == 'Activate':
        return {'Implements': ['VolumeDriver']}
    if method == 'Get':
        return {'Volume': {'Name': name}} if os.path.isdir(path) else {'Err': 'no such volume'}
    if method == 'List':
        return {'Volumes': [{'Name': each} for each in os.listdir(volumes)]}
    if method in ('Mount', 'Path'):
        return {'Mountpoint': path}
    if method == 'Create':
        os.makedirs(path, exist_ok=True)
    elif method == 'Remove':
        shutil.rmtree(path)
    elif method == 'StartLogging':
        threading.Thread(target=copy_log, args=[request['File']], daemon=True).start()
    return {}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers.get('Content-Length', 0))) or '{}') or {}
        body = json.dumps(respond(self.path.split('.')[-1], request)).encode()
        self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
os.umask(0)
os.makedirs(volumes, exist_ok=True)
if os.path.exists(address):
    os.remove(address)
socketserver.ThreadingUnixStreamServer(address, Handler).serve_forever()
