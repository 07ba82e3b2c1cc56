"""Runs the commands of its standard input on one configuration; see ../README.md."""

import asyncio
import multiprocessing
import os

NAME = {"data_id": "app.yaml", "group": "DEFAULT_GROUP"}


def say(word, value):
    os.write(1, f"{word} {'true' if value is True else value or ''}\n".encode())


async def over_http(servers):
    import nacos

    multiprocessing.set_start_method("fork")  # the SDK starts processes, which would otherwise run this script again
    sdk = nacos.NacosClient(servers)
    sdk.add_config_watcher(**NAME, cb=lambda change: say("changed", change["content"]))
    return {
        "get": lambda: asyncio.to_thread(sdk.get_config, **NAME),
        "publish": lambda content: asyncio.to_thread(sdk.publish_config, **NAME, content=content),
        "remove": lambda: asyncio.to_thread(sdk.remove_config, **NAME),
    }


async def over_grpc(servers):
    from v2.nacos import ClientConfigBuilder, ConfigParam, NacosConfigService

    async def changed(_tenant, _group, _data_id, content):
        say("changed", content)

    sdk = await NacosConfigService.create_config_service(ClientConfigBuilder().server_address(servers).build())
    await sdk.add_listener(**NAME, listener=changed)
    return {
        "get": lambda: sdk.get_config(ConfigParam(**NAME)),
        "publish": lambda content: sdk.publish_config(ConfigParam(**NAME, content=content)),
        "remove": lambda: sdk.remove_config(ConfigParam(**NAME)),
    }


async def main():
    # Version 2 has both clients; version 3 has only the one for gRPC.
    connect = over_http if os.environ["VERSION"].startswith("2.") else over_grpc
    commands = await connect(os.environ["SERVERS"])
    while True:
        command, *arguments = (await asyncio.to_thread(input)).split()
        try:
            say("result", await commands[command](*arguments))
        except Exception as error:
            say("result", repr(error))


asyncio.run(main())
