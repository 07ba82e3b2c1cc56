"""Lists and updates MCP servers with the registry client of nacos-mcp-router; see ../README.md.

The router's own command also downloads an embedding model for its search, which a test must not need.
"""

import asyncio
import os
import sys

from mcp import Tool
from nacos_mcp_router.nacos_http_client import NacosHttpClient


async def servers(client: NacosHttpClient) -> str:
    lines = []
    for server in await client.get_mcp_servers():
        tools = ", ".join(tool.name for tool in server.mcp_config_detail.tool_spec.tools)
        url = server.agentConfig["mcpServers"][server.name]["url"]
        lines.append(f"{server.name} {server.version} [{tools}] {url}")
    return "; ".join(lines)


async def update(client: NacosHttpClient, name: str, version: str, tool: str) -> bool:
    tools = [Tool(name=tool, description="A tool", inputSchema={"type": "object", "properties": {}})]
    return await client.update_mcp_tools(name, tools, version, "")


def main() -> None:
    env = os.environ
    client = NacosHttpClient({
        "nacosAddr": env["SERVERS"].split(",")[0], "userName": env["LOGIN_USER"], "password": env["LOGIN_PASSWORD"],
        "namespaceId": "", "ak": "", "sk": ""})
    for line in sys.stdin:
        command, *arguments = line.split()
        call = {"list": servers, "update": update}[command]
        print("result", asyncio.run(call(client, *arguments)), flush=True)


main()
