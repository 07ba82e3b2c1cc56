import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.pojo.Instance;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** Calls the instances of a service at a fixed rate; see ../README.md. */
public class Caller {
    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        System.setOut(System.err);
        NamingService sdk = NacosFactory.createNamingService(System.getenv("SERVERS"));
        String service = System.getenv("SERVICE");
        long interval = 1_000_000_000L / Long.parseLong(System.getenv("RATE"));
        Map<String, Socket> sockets = new HashMap<>();
        int failed = 0;
        sdk.selectOneHealthyInstance(service);
        for (long next = System.nanoTime(); System.in.available() == 0; next += interval) {
            LockSupport.parkNanos(next - System.nanoTime());
            try {
                long began = System.currentTimeMillis();
                Instance i = sdk.selectOneHealthyInstance(service);
                Socket socket = sockets.get(i.toInetAddr());
                if (socket == null) {
                    socket = new Socket(i.getIp(), i.getPort());
                    sockets.put(i.toInetAddr(), socket);
                }
                socket.getOutputStream().write(("java " + began + "\n").getBytes());
                if (socket.getInputStream().read() < 0) {
                    throw new IOException("no answer");
                }
            } catch (Exception e) {
                failed++;
                e.printStackTrace();
            }
        }
        out.println("result " + failed);
        System.exit(0);
    }
}
