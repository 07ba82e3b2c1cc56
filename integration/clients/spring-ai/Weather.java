package story;

import com.alibaba.cloud.ai.mcp.nacos.NacosMcpProperties;
import com.alibaba.cloud.ai.mcp.nacos.service.NacosMcpOperationService;
import com.alibaba.cloud.ai.mcp.register.NacosMcpRegister;
import com.alibaba.cloud.ai.mcp.register.NacosMcpRegisterProperties;
import com.alibaba.nacos.api.exception.NacosException;
import io.modelcontextprotocol.server.McpAsyncServer;
import org.springframework.ai.mcp.server.common.autoconfigure.properties.McpServerProperties;
import org.springframework.ai.mcp.server.common.autoconfigure.properties.McpServerSseProperties;
import org.springframework.ai.tool.ToolCallbackProvider;
import org.springframework.ai.tool.annotation.Tool;
import org.springframework.ai.tool.method.MethodToolCallbackProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** An MCP server that Spring AI Alibaba registers; see ../README.md. */
@SpringBootApplication
@EnableConfigurationProperties({NacosMcpProperties.class, NacosMcpRegisterProperties.class})
public class Weather {
    public static class Tools {
        @Tool(description = "Returns the weather in a city.")
        public String forecast(String city) {
            return "sunny in " + city;
        }
    }

    @Bean
    ToolCallbackProvider tools() {
        return MethodToolCallbackProvider.builder().toolObjects(new Tools()).build();
    }

    @Bean
    NacosMcpRegister register(McpAsyncServer server, McpServerProperties properties, NacosMcpProperties nacos,
            NacosMcpRegisterProperties registration, ApplicationContext context) throws NacosException {
        var operations = new NacosMcpOperationService(nacos.getNacosProperties());
        return new NacosMcpRegister(operations, server, nacos, registration, properties, new McpServerSseProperties(),
            context, "mcp-streamable");
    }

    public static void main(String[] args) {
        SpringApplication.run(Weather.class, args);
    }
}
