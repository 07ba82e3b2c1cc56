import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.ai.AiFactory;
import com.alibaba.nacos.api.ai.AiService;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractFuzzyWatchEventWatcher;
import com.alibaba.nacos.api.config.listener.ConfigFuzzyWatchChangeEvent;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.FuzzyWatchChangeEvent;
import com.alibaba.nacos.api.naming.listener.FuzzyWatchEventWatcher;
import java.io.PrintStream;
import java.util.HashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Makes the calls that only the SDK for Nacos 3 has; see ../README.md. */
public class Nacos3 {
    private static final PrintStream out = System.out;
    private static final Properties properties = new Properties();
    private static ConfigService configs;
    private static NamingService naming;
    private static AiService ai;

    public static void main(String[] args) throws Exception {
        System.setOut(System.err);
        Map.of("serverAddr", "SERVERS", "username", "LOGIN_USER", "password", "LOGIN_PASSWORD")
            .forEach((key, variable) -> properties.compute(key, (k, old) -> System.getenv(variable)));
        configs = NacosFactory.createConfigService(properties);
        for (Scanner in = new Scanner(System.in); in.hasNext(); ) {
            try {
                out.println("result " + call(in.next(), in.next()));
            } catch (Exception e) {
                out.println("result " + e.toString().replace('\n', ' '));
            }
        }
        System.exit(0);
    }

    private static Object call(String command, String name) throws Exception {
        return switch (command) {
            case "watch" -> watch(name);
            case "watch-services" -> watchServices(name);
            case "watch-group" -> watchGroup(name);
            case "prompt" -> ai().getPrompt(name);
            default -> throw new IllegalArgumentException(command);
        };
    }

    private static Object watch(String pattern) throws Exception {
        var watcher = new AbstractFuzzyWatchEventWatcher() {
            @Override
            public void onEvent(ConfigFuzzyWatchChangeEvent event) {
                out.println("changed " + event.getChangedType() + " " + event.getDataId());
            }
        };
        try {
            return new TreeSet<>(configs.fuzzyWatchWithGroupKeys(pattern, "*", watcher).get(10, TimeUnit.SECONDS));
        } catch (TimeoutException e) {
            configs.cancelFuzzyWatch(pattern, "*", watcher);
            throw e;
        }
    }

    private static Object watchServices(String pattern) throws Exception {
        var names = naming().fuzzyWatchWithServiceKeys(pattern, "G", new ServiceWatcher(pattern));
        return new TreeSet<>(names.get(10, TimeUnit.SECONDS).getData());
    }

    private static Object watchGroup(String group) throws Exception {
        var names = naming().fuzzyWatchWithServiceKeys(group, new ServiceWatcher(group));
        return new TreeSet<>(names.get(10, TimeUnit.SECONDS).getData());
    }

    /** Prints the events that change its set. The periodic comparison in the SDK can repeat a running event. */
    private static class ServiceWatcher implements FuzzyWatchEventWatcher {
        private final String pattern;
        private final Set<String> services = new HashSet<>();

        ServiceWatcher(String pattern) {
            this.pattern = pattern;
        }

        @Override
        public synchronized void onEvent(FuzzyWatchChangeEvent event) {
            String name = event.getServiceName();
            boolean changed = event.getChangeType().equals("ADD_SERVICE") ? services.add(name) : services.remove(name);
            if (changed) {
                out.println("changed " + event.getChangeType() + " " + name + " " + pattern);
            }
        }

        @Override
        public Executor getExecutor() {
            return null;
        }
    }

    private static NamingService naming() throws Exception {
        if (naming == null) {
            naming = NacosFactory.createNamingService(properties);
        }
        return naming;
    }

    private static AiService ai() throws Exception {
        if (ai == null) {
            ai = AiFactory.createAiService(properties);
        }
        return ai;
    }
}
