import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import java.io.PrintStream;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Scanner;

/** Runs the commands of its standard input on one configuration; see ../README.md. */
public class Config {
    static final String ID = "app.yaml";
    static final String GROUP = "DEFAULT_GROUP";

    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        System.setOut(System.err);
        Properties properties = new Properties();
        Map.of("serverAddr", "SERVERS", "contextPath", "CONTEXT_PATH", "username", "LOGIN_USER", "password", "LOGIN_PASSWORD")
            .forEach((key, variable) -> properties.compute(key, (k, old) -> System.getenv(variable)));
        ConfigService sdk = NacosFactory.createConfigService(properties);
        sdk.addListener(ID, GROUP, new AbstractListener() {
            @Override
            public void receiveConfigInfo(String content) {
                out.println("changed " + Objects.toString(content, ""));
            }
        });
        for (Scanner in = new Scanner(System.in); in.hasNextLine();) {
            String[] words = in.nextLine().split(" ", 2);
            Object result = switch (words[0]) {
                case "publish" -> sdk.publishConfig(ID, GROUP, words[1]);
                case "remove" -> sdk.removeConfig(ID, GROUP);
                default -> sdk.getConfig(ID, GROUP, 5000);
            };
            out.println("result " + Objects.toString(result, ""));
        }
        System.exit(0);
    }
}
