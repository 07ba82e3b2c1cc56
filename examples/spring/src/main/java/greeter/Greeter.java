package greeter;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/** A service that is also its own caller, so that the tutorial needs only one application. */
@SpringBootApplication
@RestController
public class Greeter {
    private final Environment environment;

    Greeter(Environment environment) {
        this.environment = environment;
    }

    /** Answers with the current value from the configuration greeter.yaml. */
    @GetMapping("/greet")
    String greet() {
        return environment.getProperty("greeting") + " from " + environment.getProperty("local.server.port") + "\n";
    }

    /** Calls one instance of the service, without retries. */
    @GetMapping("/call")
    String call() {
        return http().getForObject("http://greeter/greet", String.class);
    }

    @Bean
    @LoadBalanced
    RestTemplate http() {
        return new RestTemplate();
    }

    public static void main(String[] args) {
        SpringApplication.run(Greeter.class, args);
    }
}
