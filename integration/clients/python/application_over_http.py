"""An application of the fleet, with nacos-sdk-python 0.x; see ../README.md."""

import multiprocessing
import os
import sys
import threading
import time

import nacos

multiprocessing.set_start_method("fork")  # the SDK starts processes, which would otherwise run this script again


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())  # one write, because callbacks have several threads


def poll():
    """The SDK's subscriptions poll too, but report neither the first list nor whole ones."""
    last = None
    while True:
        try:
            ports = sorted(i["port"] for i in sdk.list_naming_instance(service)["hosts"] if i["healthy"])
            if ports != last:
                say("list", *ports)
            last = ports
        except Exception as error:
            say("failed", repr(error))
        time.sleep(1)


sdk, service = nacos.NacosClient(os.environ["SERVERS"]), os.environ["SERVICE"]
for data_id in os.environ["DATA_IDS"].split(","):
    sdk.add_config_watcher(data_id, "DEFAULT_GROUP", lambda change: say(change["data_id"], change["content"]))
sdk.add_naming_instance(service, "127.0.0.1", int(os.environ["PORT"]), cluster_name="DEFAULT", heartbeat_interval=5)
threading.Thread(target=poll).start()
say("ready")
sys.stdin.read()
for child in multiprocessing.active_children():
    child.kill()
os._exit(0)  # the SDK cannot be closed
