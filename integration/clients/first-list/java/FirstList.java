import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.EventListener;
import com.alibaba.nacos.api.naming.listener.NamingEvent;
import com.alibaba.nacos.api.naming.pojo.Instance;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/**
 * A subscriber for TestRuntimes_FirstListInJava. It answers each line "COMMAND SERVICE [CLUSTER...]" of the standard
 * input with "result VALUE". A list is printed as its ports.
 */
public class FirstList {
    static final Scanner input = new Scanner(System.in);
    static final Map<String, EventListener> listeners = new ConcurrentHashMap<>();
    static final Map<String, String> lastEvents = new ConcurrentHashMap<>();
    static NamingService naming;

    public static void main(String[] args) throws Exception {
        naming = NacosFactory.createNamingService(System.getenv("SERVERS"));
        while (!naming.getServerStatus().equals("UP")) Thread.sleep(50);
        while (input.hasNextLine()) {
            List<String> words = Arrays.asList(input.nextLine().split(" "));
            try {
                answer(run(words.get(0), words.get(1), words.subList(2, words.size())));
            } catch (Exception e) {
                answer(e.toString());
            }
        }
        System.exit(0);
    }

    static String run(String command, String service, List<String> clusters) throws Exception {
        EventListener listener = listeners.computeIfAbsent(service,
            name -> event -> lastEvents.put(name, ports(((NamingEvent) event).getInstances())));
        switch (command) {
            case "subscribe":
                naming.subscribe(service, clusters, listener);
                return "done";
            case "unsubscribe":
                naming.unsubscribe(service, clusters, listener);
                return "done";
            case "stall":
                return stall(service, new FutureTask<>(() -> run("subscribe", service, clusters)));
            case "query":
                return ports(naming.getAllInstances(service, clusters, false));
            case "list":
                return ports(naming.getAllInstances(service, clusters));
            case "select":
                return ports(List.of(naming.selectOneHealthyInstance(service, clusters)));
            case "event":
                return lastEvents.getOrDefault(service, "none");
            default:
                throw new IllegalArgumentException(command);
        }
    }

    /**
     * Holds a subscription between receiving its response and storing it. The node must be paused until the answer
     * "sent". After the answer "received", each line is answered with the last event, until the line "release".
     */
    static String stall(String service, FutureTask<String> subscription) throws Exception {
        Thread caller = new Thread(subscription);
        caller.start();
        await(caller, Thread.State.TIMED_WAITING, ".GrpcConnection");
        // The caller takes this lock before its request and after the response. Pushes do not take it.
        synchronized (field(naming, "clientProxy", "grpcClientProxy", "redoService", "subscribes")) {
            answer("sent");
            await(caller, Thread.State.BLOCKED, ".NamingGrpcRedoService");
            answer("received");
            while (!input.nextLine().equals("release")) answer(lastEvents.get(service));
        }
        return subscription.get();
    }

    static void await(Thread thread, Thread.State state, String inClass) throws InterruptedException {
        while (thread.getState() != state
            || Arrays.stream(thread.getStackTrace()).noneMatch(frame -> frame.getClassName().endsWith(inClass))) {
            if (!thread.isAlive()) throw new IllegalStateException("the call did not wait in " + inClass);
            Thread.sleep(10);
        }
    }

    static Object field(Object object, String... path) throws ReflectiveOperationException {
        for (String name : path) {
            Field field = object.getClass().getDeclaredField(name);
            field.setAccessible(true);
            object = field.get(object);
        }
        return object;
    }

    static String ports(List<Instance> instances) {
        return instances.stream().map(i -> "" + i.getPort()).sorted().collect(Collectors.joining(" ", "[", "]"));
    }

    static void answer(String value) {
        System.out.println("result " + value);
    }
}
