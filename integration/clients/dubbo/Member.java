package story;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.service.GenericService;

/** An application with remote metadata that calls interfaces steadily, without retries. See "Members of a fleet" in the README. */
public class Member {
    static final PrintStream protocol = System.out;
    static final int TIMEOUT_MS = 30_000;

    public static void main(String[] args) throws Exception {
        System.setOut(System.err); // the framework logs to standard output
        String port = System.getenv("PORT");
        ApplicationConfig application = Provider.application(System.getenv("SERVICE"));
        if (!System.getenv().containsKey("DEFAULTS")) {
            application.setRegisterMode("instance");
            application.setMetadataType("remote");
        }
        if (System.getenv().containsKey("REGISTER_MODE")) {
            application.setRegisterMode(System.getenv("REGISTER_MODE"));
        }
        RegistryConfig registry = Provider.registry();
        registry.setParameters(new HashMap<>(Map.of("namespace", System.getenv("NAMESPACE"))));
        DubboBootstrap dubbo = DubboBootstrap.getInstance().application(application).registry(registry)
                .protocol(new ProtocolConfig("dubbo", Integer.parseInt(port)));
        for (String name : System.getenv("OFFERS").split(",")) {
            ServiceConfig<GenericService> service = new ServiceConfig<>();
            service.setInterface(name);
            service.setRef((method, types, arguments) -> port);
            service.setParameters(new HashMap<>(Map.of("build", port))); // each process has a new revision
            dubbo.service(service);
        }
        dubbo.start();
        protocol.println("ready");

        ScheduledExecutorService calls = Executors.newScheduledThreadPool(2);
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(target -> {
            GenericService service = reference(target);
            calls.scheduleWithFixedDelay(() -> {
                try {
                    protocol.println("ok " + target + " " + service.$invoke("port", new String[0], new Object[0]));
                } catch (RuntimeException e) {
                    protocol.println("failed " + target + " " + e.toString().replace('\n', ' '));
                }
            }, 0, 100, TimeUnit.MILLISECONDS);
        });

        calls.shutdown();
        calls.awaitTermination(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        System.exit(0); // the framework deregisters the application, and waits for its consumers
    }

    static GenericService reference(String name) {
        ReferenceConfig<GenericService> reference = new ReferenceConfig<>();
        reference.setInterface(name);
        reference.setGeneric("true");
        reference.setCheck(false);
        reference.setRetries(0);
        reference.setTimeout(TIMEOUT_MS);
        return reference.get();
    }
}
