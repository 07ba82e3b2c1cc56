package story;

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/** The Spring counterpart of integration/kubernetes/pod, without flaws. Its load balancer has the default cache. */
@SpringBootConfiguration
@EnableAutoConfiguration
@RestController
public class Pod {
    @RequestMapping({"/health", "/work"})
    String answer() {
        return "ok";
    }

    @Bean
    @LoadBalanced
    RestTemplate http() {
        SimpleClientHttpRequestFactory requests = new SimpleClientHttpRequestFactory();
        requests.setConnectTimeout(10_000);
        requests.setReadTimeout(10_000);
        return new RestTemplate(requests);
    }

    public static void main(String[] args) {
        String target = System.getenv("CALLS");
        RestTemplate http = SpringApplication.run(Pod.class,
                "--spring.application.name=" + System.getenv().getOrDefault("SERVICE", "caller"),
                "--spring.cloud.nacos.discovery.server-addr="
                        + "rollcall-0.rollcall-peers:8848,rollcall-1.rollcall-peers:8848,rollcall-2.rollcall-peers:8848",
                "--spring.cloud.nacos.username=checkout",
                "--spring.cloud.nacos.password=" + System.getenv("LOGIN_PASSWORD"),
                "--spring.cloud.nacos.discovery.register-enabled=" + (target == null),
                "--spring.cloud.nacos.config.enabled=false",
                "--spring.cloud.nacos.config.import-check.enabled=false").getBean(RestTemplate.class);
        if (target == null) {
            return;
        }
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
            try {
                http.postForObject("http://" + target + "/work", "", String.class);
                System.out.println("served");
            } catch (RuntimeException e) {
                System.out.println("failed: " + e);
            }
        }, 0, 100, TimeUnit.MILLISECONDS);
    }
}
