package story;

import com.alibaba.cloud.nacos.registry.NacosRegistration;
import com.alibaba.cloud.nacos.registry.NacosServiceRegistry;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/** A service that calls other services steadily, without retries. See "Members of a fleet" in the README. */
@SpringBootConfiguration
@EnableAutoConfiguration
@RestController
public class Member {
    static final PrintStream protocol = System.out;
    static final int TIMEOUT_MS = 30_000;
    static final int SERVE_AFTER_DEREGISTRATION_MS = 5_000;

    @GetMapping("/port")
    String port() {
        return System.getenv("PORT");
    }

    @Bean
    @LoadBalanced
    RestTemplate http() {
        SimpleClientHttpRequestFactory requests = new SimpleClientHttpRequestFactory();
        requests.setConnectTimeout(TIMEOUT_MS);
        requests.setReadTimeout(TIMEOUT_MS);
        return new RestTemplate(requests);
    }

    public static void main(String[] args) throws Exception {
        System.setOut(System.err); // the framework logs to standard output
        ConfigurableApplicationContext app = SpringApplication.run(Member.class,
                "--spring.application.name=" + System.getenv("SERVICE"),
                "--spring.cloud.nacos.discovery.server-addr=" + System.getenv("SERVERS"),
                "--spring.cloud.nacos.discovery.namespace=" + System.getenv("NAMESPACE"),
                "--spring.cloud.nacos.username=" + System.getenv("LOGIN_USER"),
                "--spring.cloud.nacos.password=" + System.getenv("LOGIN_PASSWORD"),
                "--spring.cloud.nacos.discovery.ip=127.0.0.1",
                "--spring.cloud.nacos.discovery.port=" + System.getenv().getOrDefault("PUBLIC_PORT", System.getenv("PORT")),
                "--spring.cloud.nacos.discovery.register-enabled=" + !System.getenv().containsKey("ONLY_CALLS"),
                "--spring.cloud.nacos.discovery.graceful-shutdown-wait-time=0",
                "--spring.cloud.nacos.config.enabled=false",
                "--spring.cloud.nacos.config.import-check.enabled=false",
                // The cache would hide an empty list for up to 35 s. It is on by default.
                "--spring.cloud.loadbalancer.cache.enabled=" + System.getenv().containsKey("DEFAULTS"),
                "--server.address=127.0.0.1",
                "--server.port=" + System.getenv("PORT"));
        protocol.println("ready");

        RestTemplate http = app.getBean(RestTemplate.class);
        ScheduledExecutorService calls = Executors.newScheduledThreadPool(2);
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(target -> calls.scheduleWithFixedDelay(() -> {
            try {
                protocol.println("ok " + target + " " + http.getForObject("http://" + target + "/port", String.class));
            } catch (RuntimeException e) {
                protocol.println("failed " + target + " " + e.toString().replace('\n', ' '));
            }
        }, 0, 100, TimeUnit.MILLISECONDS));

        app.getBeanProvider(NacosRegistration.class).ifAvailable(app.getBean(NacosServiceRegistry.class)::deregister);
        Thread.sleep(SERVE_AFTER_DEREGISTRATION_MS);
        calls.shutdown();
        calls.awaitTermination(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        System.exit(SpringApplication.exit(app));
    }
}
