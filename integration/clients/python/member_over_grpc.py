"""A caller with nacos-sdk-python from 2.0 on, with default settings and without retries; see ../README.md."""

import asyncio
import random
from http.client import HTTPConnection
from os import environ

from v2.nacos import ClientConfigBuilder, ListInstanceParam, NacosNamingService


def call(instance):
    connection = HTTPConnection(instance.ip, instance.port, timeout=30)
    connection.request("GET", "/port", headers={"Connection": "close"})
    with connection.getresponse() as response:
        return int(response.read())


async def main():
    target = input()
    sdk = await NacosNamingService.create_naming_service(ClientConfigBuilder().server_address(environ["SERVERS"]).build())
    print("ready", flush=True)
    while True:
        try:
            instances = await sdk.list_instances(ListInstanceParam(service_name=target, subscribe=True, healthy_only=True))
            print("ok", target, await asyncio.to_thread(call, random.choice(instances)), flush=True)
        except Exception as error:
            print("failed", target, repr(error), flush=True)
        await asyncio.sleep(0.1)


asyncio.run(main())
