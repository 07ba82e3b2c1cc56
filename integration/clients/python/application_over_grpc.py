"""An application of the fleet, with nacos-sdk-python from 2.0 on; see ../README.md."""

import asyncio
import sys
from os import environ

from v2.nacos import (
    ClientConfigBuilder, ListServiceParam, NacosConfigService, NacosNamingService, RegisterInstanceParam,
    SubscribeServiceParam)


async def listed(instances):
    print("list", *(i.port for i in instances if i.healthy), flush=True)


async def changed(_tenant, _group, data_id, content):
    print(data_id, content, flush=True)


async def main():
    servers, service, port = environ["SERVERS"], environ["SERVICE"], int(environ["PORT"])
    configs = await NacosConfigService.create_config_service(ClientConfigBuilder().server_address(servers).build())
    for data_id in environ["DATA_IDS"].split(","):
        await configs.add_listener(data_id=data_id, group="DEFAULT_GROUP", listener=changed)
    naming = await NacosNamingService.create_naming_service(
        ClientConfigBuilder().server_address(servers).namespace_id("public").build())
    await naming.register_instance(RegisterInstanceParam(service_name=service, ip="127.0.0.1", port=port))
    await naming.subscribe(SubscribeServiceParam(service_name=service, subscribe_callback=listed))
    print("ready", flush=True)
    while await asyncio.to_thread(sys.stdin.readline):
        try:
            await naming.list_services(ListServiceParam())
        except Exception as error:
            print("failed", repr(error), flush=True)


asyncio.run(main())
