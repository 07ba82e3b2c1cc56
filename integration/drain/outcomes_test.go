package drain

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestInstanceDrain_NamesASubscriberThatDisconnects(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, svc := StartNode(t), Service{Name: "orders"}
		Connect(t, n.GRPCAddr()).Register(t, svc, Instance("127.0.0.7", 80)).OK(t)
		Connect(t, n.GRPCAddr()).Register(t, svc, Instance("127.0.0.8", 80)).OK(t)
		frozen := Connect(t, n.GRPCAddr(), WithoutAck(), WithClientIP("127.0.0.77"))
		frozen.Subscribe(t, svc, "")
		var out, stderr string
		var code int
		done := make(chan struct{})
		go func() {
			defer close(done)
			out, stderr, code = n.Tool(t, "instance", "drain", "127.0.0.7", "--wait=4s", "--settle=10ms")
		}()
		Eventually(t, Secs(30), func() error { // a second after the write, the drain is waiting
			if shown := n.RequireTool(t, "subscribers", svc.Name); !regexp.MustCompile(`behind [1-9]\d*s`).MatchString(shown) {
				return errors.New(shown)
			}
			return nil
		})
		frozen.Close()
		<-done
		require.Equal(t, 1, code, out)
		require.Contains(t, out, "127.0.0.77")
		require.Contains(t, stderr, "lost their connection")
	})
}

func TestInstanceDrain_OfAnAbsentInstance(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, svc := StartNode(t), Service{Name: "orders"}
		for _, ip := range []string{"127.0.0.7", "127.0.0.8"} {
			provider := Connect(t, n.GRPCAddr())
			provider.Register(t, svc, Instance(ip, 80)).OK(t)
			if ip == "127.0.0.7" {
				n.RequireTool(t, "instance", "drain", ip)
			} else {
				Connect(t, n.GRPCAddr(), WithoutAck(), WithClientIP("127.0.0.77")).Subscribe(t, svc, "")
			}
			provider.Close()
		}
		AwaitAddresses(t, n, svc.Name, 0)

		out, stderr, code := n.Tool(t, "instance", "drain", "127.0.0.8", "--wait=100ms")
		require.Equal(t, 1, code)
		require.Contains(t, out, "already gone: orders 127.0.0.8:80", stderr)
		require.Contains(t, out, "127.0.0.77")

		require.Equal(t, "undrained orders 127.0.0.7:80\n", n.RequireTool(t, "instance", "undrain", "orders", "127.0.0.7:80"))
		n.RequireTool(t, "instance", "drain", "127.0.0.8", "--for=1h", "--wait=0")
		for _, ip := range []string{"127.0.0.7", "127.0.0.8"} {
			Connect(t, n.GRPCAddr()).Register(t, svc, Instance(ip, 80)).OK(t)
		}
		require.Equal(t, []string{"127.0.0.7:80"}, List(t, n, Params{"serviceName": svc.Name}).Addrs())
	})
}

func TestInstanceDrain_ExplainsItsOutcome(t *testing.T) {
	t.Parallel()
	n, svc := StartNode(t), Service{Name: "orders"}
	Connect(t, n.GRPCAddr()).Register(t, svc, Instance("127.0.0.7", 80)).OK(t)
	Connect(t, n.GRPCAddr()).Subscribe(t, svc, "")
	says := func(code int, want string, args ...string) {
		t.Run(want, func(t *testing.T) {
			out, stderr, got := n.Tool(t, args...)
			require.Contains(t, out+stderr, want)
			require.Equal(t, code, got)
		})
	}
	says(1, "no instance at 127.0.0.7:88", "subscribers", "orders", "--holding", "127.0.0.7:88")
	says(2, "unit", "instance", "drain", "orders", "127.0.0.7:80", "--wait", "5")
	says(2, "--selector", "instance", "drain", "orders")

	n.RequireTool(t, "switch", "set", "pushEnabled", "false")
	says(1, "switch pushEnabled is off", "instance", "drain", "127.0.0.7", "--force", "--wait=50ms")
	says(0, "ignore an empty list", "subscribers", "orders", "--holding", "127.0.0.7:80")
	n.Do(t, "PATCH", "/nacos/v1/ns/instance", Params{"serviceName": "orders", "ip": "127.0.0.7", "port": "80", "enabled": "false"})
	says(0, "stays disabled", "instance", "undrain", "127.0.0.7")
}

func TestHolders_ChecksTheCluster(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		Connect(t, n.GRPCAddr()).Register(t, Service{Name: "orders"}, Instance("127.0.0.7", 80)).OK(t)
		holders := func(cluster string) string {
			return n.Query(t, "GET", "/rollcall/v1/holders", Params{"service": "orders", "address": "127.0.0.7:80", "cluster": cluster}).Body
		}
		require.Contains(t, holders("default"), `"unknownAddress":true`)
		require.Contains(t, holders("east,DEFAULT"), `"complete":false`)
	})
}

func TestInstanceDrain_DoesNotBlameASubscriberWithoutPermission(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n, svc := StartNode(t), Service{Name: "orders"}
		Connect(t, n.GRPCAddr()).Register(t, svc, Instance("127.0.0.7", 80)).OK(t)
		n.RequireTool(t, "role", "allow", "shop", "r", "public:*:*")
		Connect(t, n.GRPCAddr(), WithLogin(n.AddApplication(t, "shop", "shop")), WithClientIP("127.0.0.77")).Subscribe(t, svc, "")
		n.RequireTool(t, "role", "revoke", "shop", "r", "public:*:*")

		Eventually(t, Secs(30), func() error {
			_, stderr, code := n.Tool(t, "instance", "drain", "orders", "127.0.0.7:80", "--force", "--wait=2s")
			require.Equal(t, 1, code)
			if !strings.Contains(stderr, "subscribers may not read the service") {
				return errors.New(stderr)
			}
			return nil
		})
		require.Contains(t, n.RequireTool(t, "subscribers", "orders"), "denied")
		require.Contains(t, n.RequireTool(t, "events", "orders"), "push-denied")
		require.NotContains(t, n.RequireTool(t, "events", "orders"), "push-failed")
		explained, _, _ := n.Tool(t, "explain", "orders", "127.0.0.7:80", "--client", "127.0.0.77")
		require.Contains(t, explained, "may not read the service")

		n.RequireTool(t, "role", "allow", "shop", "r", "public:*:*")
		n.RequireTool(t, "instance", "drain", "orders", "127.0.0.7:80", "--force", "--wait=1m", noCaches)
	})
}
