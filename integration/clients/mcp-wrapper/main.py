"""Runs a replica of the MCP server weather on each port, and starts them all at once; see ../README.md."""

import asyncio
import itertools
import os

from nacos_mcp_wrapper.server.nacos_mcp import NacosMCP
from nacos_mcp_wrapper.server.nacos_settings import NacosSettings

env = os.environ


def replica(port: int, node: str) -> NacosMCP:
    settings = NacosSettings(
        SERVER_ADDR=node, SERVICE_IP="127.0.0.1", USERNAME=env["LOGIN_USER"], PASSWORD=env["LOGIN_PASSWORD"])
    server = NacosMCP("weather", version="1.0.0", port=port, nacos_settings=settings, log_level="WARNING")

    @server.tool()
    def forecast(city: str) -> str:
        """Returns the weather in a city."""
        return f"sunny in {city}"

    return server


async def main() -> None:
    nodes = itertools.cycle(env["SERVERS"].split(","))
    replicas = [replica(int(port), next(nodes)) for port in env["PORTS"].split(",")]
    await asyncio.gather(*(server.run_streamable_http_async() for server in replicas))


asyncio.run(main())
