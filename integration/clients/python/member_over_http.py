"""A provider with nacos-sdk-python 0.x, which has no connection to a node; see ../README.md."""

import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import nacos

port = os.environ["PORT"]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(port)))
        self.end_headers()
        self.wfile.write(port.encode())


threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", int(port)), Handler).serve_forever, daemon=True).start()
sdk = nacos.NacosClient(os.environ["SERVERS"])
public_port = int(os.environ.get("PUBLIC_PORT", port))
sdk.add_naming_instance(os.environ["SERVICE"], "127.0.0.1", public_port, cluster_name="DEFAULT", heartbeat_interval=5)
print("ready", flush=True)
sys.stdin.read()
os._exit(0)  # the SDK cannot be closed
