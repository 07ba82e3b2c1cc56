"""Calls the instances of a service at a fixed rate; see ../README.md."""

import asyncio
import os
import random
import select
import sys
import time

from v2.nacos import ClientConfigBuilder, ListInstanceParam, NacosNamingService


async def main():
    home = os.environ["HOME"]
    sdk = await NacosNamingService.create_naming_service(
        ClientConfigBuilder().server_address(os.environ["SERVERS"]).log_dir(home).log_level("WARNING").cache_dir(home + "/cache").build())
    query = ListInstanceParam(service_name=os.environ["SERVICE"], subscribe=True, healthy_only=True)
    await sdk.list_instances(query)
    streams, failed, due = {}, 0, time.monotonic()
    while not select.select([sys.stdin], [], [], 0)[0]:
        due += 1 / int(os.environ["RATE"])
        await asyncio.sleep(max(0, due - time.monotonic()))
        try:
            began = time.time_ns() // 1_000_000
            instance = random.choice(await sdk.list_instances(query))
            address = (instance.ip, instance.port)
            if address not in streams:
                streams[address] = await asyncio.open_connection(*address)
            reader, writer = streams[address]
            writer.write(f"python {began}\n".encode())
            await reader.readexactly(1)
        except Exception as error:
            failed += 1
            print(repr(error), file=sys.stderr)
    print("result", failed, flush=True)
    os._exit(0)  # the SDK leaves tasks behind


asyncio.run(main())
