#!/usr/bin/env python3
"""Measures three nodes with a delay between them; see docs/contribute/benchmarking.md.

    sudo scripts/bench-latency.py BINARY ROUND_TRIP_MS...

Not every kernel has netem, so this process relays the packets between TUN devices. Clients use other links.
"""
import collections
import fcntl
import json
import os
import select
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
NODES, WRITES = (1, 2, 3), 30
delay = 0.0  # one way, in seconds
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def connect(n):
    """Creates the network namespace of a node, and returns its TUN device."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"peers", TUN_WITHOUT_HEADER))
    subprocess.run(["sh", "-ec", f"""
        ip netns add n{n}; ip link set peers netns n{n}; ip link add n{n} type veth peer name clients netns n{n}
        ip address add 10.59.{n}.1/24 dev n{n}; ip link set n{n} up
        ip -n n{n} address add 10.59.{n}.2/24 dev clients; ip -n n{n} address add 10.58.0.{n}/24 dev peers
        for link in lo peers clients; do ip -n n{n} link set $link up; done"""], check=True)
    return device


def relay(devices):
    queue = collections.deque()
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for device in select.select(devices.values(), [], [], timeout)[0]:
            packet = os.read(device, 65536)
            if packet[0] >> 4 == 4 and packet[19] in devices:  # the last byte of the IPv4 destination
                queue.append((time.monotonic() + delay, packet))
        while queue and queue[0][0] <= time.monotonic():
            packet = queue.popleft()[1]
            os.write(devices[packet[19]], packet)


def address(n):
    return f"10.59.{n}.2:8848"


def rollcall(*args):
    return subprocess.check_output([sys.argv[1], *args], text=True)


def publish(n):
    """Returns the milliseconds that a publication at a node takes."""
    began = time.monotonic()
    http.open(f"http://{address(n)}/nacos/v1/cs/configs", f"dataId=a&group=G&content={began}".encode(), 30).read()
    return (time.monotonic() - began) * 1000


def leader():
    """Returns the number of the leader, and its term."""
    nodes = json.loads(rollcall("node", "list", "-o", "json", "--server", address(1)))
    return next((int(node["name"][1:]), node["term"]) for node in nodes if node["role"] == "leader")


def measure(directory):
    rollcall("secret", "new", "--file", f"{directory}/secret")
    nodes = {n: subprocess.Popen([
        "ip", "netns", "exec", f"n{n}", sys.argv[1], "server", f"--node=n{n}", f"--data-dir={directory}/{n}",
        f"--secret-file={directory}/secret", f"--advertise=10.58.0.{n}", "--bootstrap-expect=3", "--auth=observe",
        "--join=10.58.0.1:7847,10.58.0.2:7847,10.58.0.3:7847"], stderr=subprocess.DEVNULL) for n in NODES}
    rollcall("status", "--wait=1m", "--server", address(1))
    first, term = leader()
    follower = first % 3 + 1
    for role, n in ("leader", first), ("follower", follower):
        print(f"publication at the {role}, p50: {statistics.median(publish(n) for _ in range(WRITES)):.0f} ms")
    print(rollcall("bench", "propagation", "--quiet", "--rate=10", "--duration=3s", "--warm-up=1s",
                   f"--server={address(1)},{address(2)}").strip())
    last, last_term = leader()
    print("elections meanwhile:", last_term - term)
    nodes[last].kill()
    began = time.monotonic()
    while time.monotonic() - began < 60:
        try:
            publish(last % 3 + 1)
            print(f"leader killed, until the next write: {time.monotonic() - began:.1f} s")
            break
        except OSError:
            time.sleep(0.05)
    else:
        sys.exit("no write has succeeded within a minute of the leader's end")
    for node in nodes.values():
        node.kill()
        node.wait()


if len(sys.argv) < 3:
    sys.exit(__doc__)
if "BENCH_ISOLATED" not in os.environ:  # the nodes and links end with these namespaces
    os.environ["BENCH_ISOLATED"] = "1"
    os.execvp("unshare", ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, "-u", *sys.argv])
subprocess.run("mount -t tmpfs none /run && ip link set lo up", shell=True, check=True)
threading.Thread(target=relay, args=({n: connect(n) for n in NODES},), daemon=True).start()
for round_trip in sys.argv[2:]:
    delay = float(round_trip) / 2000
    print(f"\nround trip: {round_trip} ms")
    with tempfile.TemporaryDirectory() as data:
        measure(data)
