import com.alibaba.nacos.api.config.model.ConfigCloneInfo;
import com.alibaba.nacos.api.config.model.SameConfigPolicy;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.maintainer.client.config.ConfigMaintainerFactory;
import com.alibaba.nacos.maintainer.client.config.ConfigMaintainerService;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.Callable;

/** Makes the calls of the maintainer client about configurations; see ../README.md. */
public class Maintainer {
    static final String ID = "app.yaml";
    static final String GROUP = "SHOP";
    static final String NS = "public";
    static int failures;

    public static void main(String[] args) throws Exception {
        Properties properties = new Properties();
        properties.setProperty("serverAddr", System.getenv("SERVERS"));
        properties.setProperty("username", System.getenv("LOGIN_USER"));
        properties.setProperty("password", System.getenv("LOGIN_PASSWORD"));
        ConfigMaintainerService sdk = ConfigMaintainerFactory.createConfigMaintainerService(properties);

        expect("missing", 404, () -> sdk.getConfig(ID, GROUP, NS));
        expect("publish", true, () -> sdk.publishConfig(ID, GROUP, NS, "a: 1", "shop", "alice", "x,y", "first", "yaml"));
        expect("change", true, () -> sdk.publishConfig(ID, GROUP, NS, "a: 你好", "shop", "alice", "x,y", "second", "yaml"));
        expect("describe", true, () -> sdk.updateConfigMetadata(ID, GROUP, NS, "third", "z"));
        expect("read", List.of("a: 你好", "yaml", "shop", "third", "z"), () -> {
            var c = sdk.getConfig(ID, GROUP, NS);
            return List.of(c.getContent(), c.getType(), c.getAppName(), c.getDesc(), c.getConfigTags());
        });
        long id = sdk.getConfig(ID, GROUP, NS).getId();
        expect("list", id, () -> sdk.listConfigs(ID, GROUP, NS).getPageItems().get(0).getId());
        expect("search names", 1, () -> sdk.searchConfigs("pp.y", "HO", NS).getTotalCount());
        expect("search contents", 1, () -> sdk.searchConfigs("", GROUP, NS, "你好", "").getTotalCount());
        expect("search in vain", 0, () -> sdk.searchConfigs("", GROUP, NS, "nowhere", "").getTotalCount());
        expect("namespace", true, () -> sdk.getConfigListByNamespace(NS).stream().anyMatch(c -> c.getDataId().equals(ID)));

        expect("history", "a: 1", () -> {
            var rows = sdk.listConfigHistory(ID, GROUP, NS, 1, 100).getPageItems();
            return sdk.getConfigHistoryInfo(ID, GROUP, NS, rows.get(rows.size() - 1).getId()).getContent();
        });
        expect("previous", "U", () -> sdk.getPreviousConfigHistoryInfo(ID, GROUP, NS, id).getOpType().trim());

        expect("publish beta", true, () -> sdk.publishBetaConfig(ID, GROUP, NS, "a: beta", "shop", "alice", "", "", "yaml", "127.0.0.2"));
        expect("read beta", "a: beta", () -> sdk.queryBeta(ID, GROUP, NS).getContent());
        expect("stop beta", true, () -> sdk.stopBeta(ID, GROUP, NS));
        expect("no beta", 404, () -> sdk.queryBeta(ID, GROUP, NS));

        expect("listeners", 0, () -> sdk.getListeners(ID, GROUP, NS, true).getListenersStatus().size());
        expect("listeners at an address", 0, () -> sdk.getAllSubClientConfigByIp("127.0.0.2", true, NS, true).getListenersStatus().size());

        ConfigCloneInfo clone = new ConfigCloneInfo();
        clone.setConfigId(id);
        clone.setTargetDataId("copy.yaml");
        expect("clone", 1, () -> sdk.cloneConfig(NS, List.of(clone), "alice", SameConfigPolicy.ABORT).get("succCount"));
        expect("remove many", true, () -> sdk.deleteConfigs(List.of(sdk.getConfig("copy.yaml", GROUP, NS).getId())));
        expect("remove", true, () -> sdk.deleteConfig(ID, GROUP, NS));
        expect("nothing is left", 0, () -> sdk.listConfigs("", GROUP, NS).getTotalCount());
        System.exit(failures);
    }

    /** Reports a call with another result. The result of a refused call is its error code. */
    static void expect(String name, Object want, Callable<Object> call) throws Exception {
        Object got;
        try {
            got = call.call();
        } catch (NacosException e) {
            System.err.println(name + ": " + e);
            got = e.getErrCode();
        }
        if (!Objects.equals(want, got)) {
            System.out.println("FAILED " + name + ": got " + got + ", want " + want);
            failures++;
        }
    }
}
