package story;

import java.io.PrintStream;
import java.util.Scanner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ConfigurableApplicationContext;

/** The application of docs/start/connect.md. It reports its property "greeting"; see ../README.md. */
@SpringBootConfiguration
@EnableAutoConfiguration
public class Config {
    public static void main(String[] args) {
        PrintStream out = System.out;
        System.setOut(System.err); // the framework logs to standard output
        ConfigurableApplicationContext app = SpringApplication.run(Config.class,
                "--spring.application.name=shop",
                "--spring.cloud.nacos.server-addr=" + System.getenv("SERVERS"),
                "--spring.config.import=nacos:app.yaml",
                "--server.address=127.0.0.1",
                "--server.port=0");
        app.addApplicationListener(event -> {
            if (event instanceof EnvironmentChangeEvent change && change.getKeys().contains("greeting")) {
                out.println("changed " + app.getEnvironment().getProperty("greeting", ""));
            }
        });
        for (Scanner in = new Scanner(System.in); in.hasNextLine(); in.nextLine()) {
            out.println("result " + app.getEnvironment().getProperty("greeting", ""));
        }
        System.exit(0);
    }
}
