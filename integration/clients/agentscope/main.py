"""Finds an MCP server with the client of AgentScope, and calls its tool; see ../README.md."""

import asyncio
import os
import sys

from agentscope_extension_nacos.mcp.agentscope_nacos_mcp import NacosHttpStatelessClient
from v2.nacos import ClientConfigBuilder


async def main() -> None:
    env = os.environ
    config = (ClientConfigBuilder().server_address(env["SERVERS"])
              .username(env["LOGIN_USER"]).password(env["LOGIN_PASSWORD"]).build())
    while line := await asyncio.to_thread(sys.stdin.readline):
        name, tool, city = line.split()
        function = await NacosHttpStatelessClient(name, config).get_callable_function(tool)
        response = await function(city=city)
        print("result", response.content[0]["text"], flush=True)


asyncio.run(main())
