import com.alibaba.nacos.api.ai.AiFactory;
import com.alibaba.nacos.api.ai.AiService;
import com.alibaba.nacos.api.ai.listener.AbstractNacosAgentCardListener;
import com.alibaba.nacos.api.ai.listener.AbstractNacosMcpServerListener;
import com.alibaba.nacos.api.ai.listener.NacosAgentCardEvent;
import com.alibaba.nacos.api.ai.listener.NacosMcpServerEvent;
import com.alibaba.nacos.api.ai.model.a2a.AgentCapabilities;
import com.alibaba.nacos.api.ai.model.a2a.AgentCard;
import com.alibaba.nacos.api.ai.model.a2a.AgentInterface;
import com.alibaba.nacos.api.ai.model.a2a.AgentSkill;
import com.alibaba.nacos.api.ai.model.mcp.McpServerBasicInfo;
import com.alibaba.nacos.api.ai.model.mcp.McpServerDetailInfo;
import com.alibaba.nacos.api.ai.model.mcp.McpServerRemoteServiceConfig;
import com.alibaba.nacos.api.ai.model.mcp.McpTool;
import com.alibaba.nacos.api.ai.model.mcp.McpToolSpecification;
import com.alibaba.nacos.api.ai.model.mcp.registry.ServerVersionDetail;
import com.alibaba.nacos.api.exception.NacosException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.stream.Stream;

/** Releases, registers and finds MCP servers and agents; see ../README.md. */
public class Ai {
    private static final String IP = "127.0.0.1";
    private static final PrintStream out = System.out;
    private static AiService ai;

    public static void main(String[] args) throws Exception {
        System.setOut(System.err);
        var properties = new Properties();
        Map.of("serverAddr", "SERVERS", "username", "LOGIN_USER", "password", "LOGIN_PASSWORD")
            .forEach((key, variable) -> properties.put(key, System.getenv(variable)));
        ai = AiFactory.createAiService(properties);
        for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
            out.println("result " + answer(in.nextLine().split(" ")).replace('\n', ' '));
        }
        System.exit(0);
    }

    private static String answer(String[] words) {
        String version = words.length > 3 ? words[3] : null;
        int port = words.length > 4 ? Integer.parseInt(words[4]) : 0;
        try {
            return call(words[0] + " " + words[1], words[2], version, port);
        } catch (NacosException e) {
            return "error " + e.getErrCode() + " " + e.getErrMsg();
        } catch (RuntimeException e) { // as while the SDK has no connection
            return "error " + e;
        }
    }

    private static String call(String command, String name, String version, int port) throws NacosException {
        switch (command) {
            case "get mcp" -> {
                return describe(ai.getMcpServer(name, version));
            }
            case "get agent" -> {
                return describe(ai.getAgentCard(name, version));
            }
            case "release mcp" -> releaseServer(name, version);
            case "release agent" -> releaseAgent(name, version);
            case "register mcp" -> ai.registerMcpServerEndpoint(name, IP, port, version);
            case "register agent" -> ai.registerAgentEndpoint(name, version, IP, port, "JSONRPC", "/a2a");
            case "deregister mcp" -> ai.deregisterMcpServerEndpoint(name, IP, port);
            case "deregister agent" -> ai.deregisterAgentEndpoint(name, version, IP, port);
            case "subscribe mcp" -> ai.subscribeMcpServer(name, new AbstractNacosMcpServerListener() {
                @Override
                public void onEvent(NacosMcpServerEvent event) {
                    out.println("changed mcp " + describe(event.getMcpServerDetailInfo()));
                }
            });
            case "subscribe agent" -> ai.subscribeAgentCard(name, new AbstractNacosAgentCardListener() {
                @Override
                public void onEvent(NacosAgentCardEvent event) {
                    out.println("changed agent " + describe(event.getAgentCard()));
                }
            });
            default -> throw new IllegalArgumentException(command);
        }
        return "ok";
    }

    private static void releaseServer(String name, String version) throws NacosException {
        var detail = new ServerVersionDetail();
        detail.setVersion(version);
        detail.setIs_latest(true);
        var remote = new McpServerRemoteServiceConfig();
        remote.setExportPath("/mcp");
        var server = new McpServerBasicInfo();
        server.setName(name);
        server.setDescription("Forecasts");
        server.setProtocol("mcp-streamable");
        server.setFrontProtocol("mcp-streamable");
        server.setVersionDetail(detail);
        server.setRemoteServerConfig(remote);
        var tool = new McpTool();
        tool.setName("forecast-" + version);
        tool.setDescription("A forecast");
        tool.setInputSchema(Map.of("type", "object"));
        var tools = new McpToolSpecification();
        tools.setTools(List.of(tool));
        ai.releaseMcpServer(server, tools);
    }

    /** Releases a card in the form of A2A 1.0. The Python SDK reads and writes only that of 0.3. */
    private static void releaseAgent(String name, String version) throws NacosException {
        var skill = new AgentSkill();
        skill.setId("forecast");
        skill.setName("forecast-" + version);
        skill.setDescription("A forecast");
        skill.setTags(List.of());
        var address = new AgentInterface();
        address.setUrl("http://localhost/a2a");
        address.setProtocolBinding("JSONRPC");
        address.setProtocolVersion("1.0");
        var card = new AgentCard();
        card.setName(name);
        card.setVersion(version);
        card.setDescription("Forecasts");
        card.setSupportedInterfaces(List.of(address));
        card.setSkills(List.of(skill));
        card.setCapabilities(new AgentCapabilities());
        card.setDefaultInputModes(List.of("text"));
        card.setDefaultOutputModes(List.of("text"));
        ai.releaseAgentCard(card, "SERVICE", true);
    }

    private static String describe(McpServerDetailInfo server) {
        var urls = server.getBackendEndpoints().stream()
            .map(e -> "http://" + e.getAddress() + ":" + e.getPort() + e.getPath());
        return summary(server.getVersion(), server.getToolSpec().getTools().stream().map(McpTool::getName), urls);
    }

    private static String describe(AgentCard card) {
        var urls = card.getSupportedInterfaces().stream().map(AgentInterface::getUrl);
        return summary(card.getVersion(), card.getSkills().stream().map(AgentSkill::getName), urls);
    }

    private static String summary(String version, Stream<String> tools, Stream<String> urls) {
        return version + " " + tools.toList() + " " + urls.sorted().toList();
    }
}
