"""Releases, registers and finds MCP servers and agents; see ../README.md."""

import asyncio
import os
import sys

from a2a.types import AgentCapabilities, AgentCard, AgentSkill
from v2.nacos import ClientConfigBuilder, NacosException
from v2.nacos.ai.model import ai_param as param
from v2.nacos.ai.model.a2a.a2a import AgentCardDetailInfo
from v2.nacos.ai.model.mcp import mcp
from v2.nacos.ai.model.mcp.registry import ServerVersionDetail
from v2.nacos.ai.nacos_ai_service import NacosAIService


def summary(version: str, tools: list[str], urls: list[str]) -> str:
    return f"{version} [{', '.join(tools)}] [{', '.join(sorted(urls))}]"


class Servers:
    def __init__(self, ai: NacosAIService) -> None:
        self.ai = ai

    async def release(self, name: str, version: str) -> None:
        server = mcp.McpServerBasicInfo(
            name=name, description="Forecasts", protocol="mcp-streamable", frontProtocol="mcp-streamable",
            versionDetail=ServerVersionDetail(version=version, is_latest=True),
            remoteServerConfig=mcp.McpServerRemoteServiceConfig(exportPath="/mcp"))
        tool = mcp.McpTool(name=f"forecast-{version}", description="A forecast", inputSchema={"type": "object"})
        await self.ai.release_mcp_server(
            param.ReleaseMcpServerParam(server_spec=server, tool_spec=mcp.McpToolSpecification(tools=[tool])))

    async def register(self, name: str, version: str, port: str) -> None:
        await self.ai.register_mcp_server_endpoint(
            param.RegisterMcpServerEndpointParam(mcp_name=name, version=version, address="127.0.0.1", port=port))

    async def get(self, name: str, version: str | None = None) -> str:
        return self.describe(await self.ai.get_mcp_server(param.GetMcpServerParam(mcp_name=name, version=version)))

    async def subscribe(self, name: str) -> None:
        async def changed(_id: str, _namespace: str, _name: str, server: mcp.McpServerDetailInfo) -> None:
            print("changed mcp", self.describe(server), flush=True)

        await self.ai.subscribe_mcp_server(param.SubscribeMcpServerParam(mcp_name=name, subscribe_callback=changed))

    @staticmethod
    def describe(server: mcp.McpServerDetailInfo) -> str:
        urls = [f"http://{e.address}:{e.port}{e.path}" for e in server.backendEndpoints]
        return summary(server.version, [tool.name for tool in server.toolSpec.tools], urls)


class Agents:
    def __init__(self, ai: NacosAIService) -> None:
        self.ai = ai

    async def release(self, name: str, version: str) -> None:
        skill = AgentSkill(id="forecast", name=f"forecast-{version}", description="A forecast", tags=[])
        card = AgentCard(
            name=name, version=version, description="Forecasts", url="http://localhost/a2a", skills=[skill],
            capabilities=AgentCapabilities(), default_input_modes=["text"], default_output_modes=["text"])
        await self.ai.release_agent_card(param.ReleaseAgentCardParam(agent_card=card, set_as_latest=True))

    async def register(self, name: str, version: str, port: str) -> None:
        await self.ai.register_agent_endpoint(param.RegisterAgentEndpointParam(
            agent_name=name, version=version, address="127.0.0.1", port=port, path="/a2a"))

    async def get(self, name: str, version: str | None = None) -> str:
        # The SDK swaps the version and the registration type in this call.
        query = param.GetAgentCardParam(agent_name=name, registration_type=version)
        return self.describe(await self.ai.get_agent_card(query))

    async def subscribe(self, name: str) -> None:
        async def changed(_name: str, card: AgentCardDetailInfo) -> None:
            print("changed agent", self.describe(card), flush=True)

        await self.ai.subscribe_agent_card(param.SubscribeAgentCardParam(agent_name=name, subscribe_callback=changed))

    @staticmethod
    def describe(card: AgentCardDetailInfo) -> str:
        urls = {card.url} | {interface.url for interface in card.additional_interfaces or []}
        return summary(card.version, [skill.name for skill in card.skills], list(urls))


async def main() -> None:
    env = os.environ
    ai = await NacosAIService.create_ai_service(
        ClientConfigBuilder().server_address(env["SERVERS"])
        .username(env["LOGIN_USER"]).password(env["LOGIN_PASSWORD"]).build())
    kinds = {"mcp": Servers(ai), "agent": Agents(ai)}
    while line := await asyncio.to_thread(sys.stdin.readline):
        command, kind, *arguments = line.split()
        try:
            result = await getattr(kinds[kind], command)(*arguments) or "ok"
        except NacosException as e:
            result = f"error {e.error_code} {e.message}"
        print("result", result.replace("\n", " "), flush=True)


asyncio.run(main())
