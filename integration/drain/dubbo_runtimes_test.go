package drain

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestRuntimes_DubboCallsOnlyTheInstancesInTraffic(t *testing.T) {
	ParallelWithRuntimes(t)
	for mode, service := range map[string]string{"interface": "providers:shop.Billing::", "instance": "billing"} {
		t.Run(mode, func(t *testing.T) {
			c := StartCluster(t, 1)
			d := startDeployment(t, c, deployedKind{
				client: "dubbo", providerVersion: "3.3.6", callerVersion: "3.3.6",
				service: "billing", registeredAs: service, target: "shop.Billing",
				env: []string{"REGISTER_MODE=" + mode, dubboOnLoopback},
			})
			n := c.Nodes[0]
			svc := Service{Name: service}
			weightless := List(t, n, svc.Params()).Hosts[0]
			registerUnhealthyTwin(t, n, svc, weightless)
			address := net.JoinHostPort(weightless.IP, strconv.Itoa(weightless.Port))
			n.RequireTool(t, "instance", "set", service, address, "--weight", "0")

			Pause(t, 6*time.Second) // Dubbo can hold a list back
			_, failures := d.callers.TakeCounts()
			require.Empty(t, failures)
			Pause(t, 10*time.Second)
			require.Zero(t, d.callers.AnswersOf(d.running[address]))
			answered, failures := d.callers.TakeCounts()
			require.Empty(t, failures)
			require.Greater(t, answered, 30)
		})
	}
}

// registerUnhealthyTwin registers an instance like that of a provider, at a port where each call fails.
func registerUnhealthyTwin(t *testing.T, n *Node, svc Service, of Host) {
	t.Helper()
	port, err := FreePort()
	require.NoError(t, err)
	metadata := make(Fields)
	for key, value := range of.Metadata {
		metadata[key] = strings.ReplaceAll(value, fmt.Sprint(of.Port), fmt.Sprint(port))
	}
	twin := Instance(of.IP, port, Fields{"healthy": false, "metadata": metadata})
	Connect(t, n.GRPCAddr()).Register(t, svc, twin).OK(t)
}
