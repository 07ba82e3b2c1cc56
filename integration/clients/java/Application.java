import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.NamingEvent;
import java.io.PrintStream;
import java.util.stream.Collectors;

/** An application of the fleet; see ../README.md. */
public class Application {
    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        System.setOut(System.err);
        String servers = System.getenv("SERVERS"), service = System.getenv("SERVICE");
        ConfigService configs = NacosFactory.createConfigService(servers);
        for (String id : System.getenv("DATA_IDS").split(",")) {
            configs.addListener(id, "DEFAULT_GROUP", new AbstractListener() {
                @Override
                public void receiveConfigInfo(String content) {
                    out.println(id + " " + content);
                }
            });
        }
        NamingService naming = NacosFactory.createNamingService(servers);
        naming.registerInstance(service, "127.0.0.1", Integer.parseInt(System.getenv("PORT")));
        naming.subscribe(service, event -> out.println("list" + ((NamingEvent) event).getInstances().stream()
            .filter(i -> i.isHealthy()).map(i -> " " + i.getPort()).collect(Collectors.joining())));
        out.println("ready");
        while (System.in.read() >= 0) {
            try {
                naming.getServicesOfServer(1, 1);
            } catch (NacosException e) {
                out.println("failed " + e);
            }
        }
        System.exit(0);
    }
}
