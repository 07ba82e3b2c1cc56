package protocol

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// overridden is an instance over HTTP whose client and operator both change its values.
type overridden struct {
	t    *testing.T
	node *Node
	at   Params
}

func simulateOverride(t *testing.T, test func(o overridden)) {
	t.Helper()
	Simulate(t, func(t *testing.T) {
		test(overridden{t, StartNode(t), Service{Name: "orders"}.At("127.0.0.7", 80)})
	})
}

func (o overridden) publish(p Params) {
	o.t.Helper()
	Register(o.t, o.node, o.at.With(p))
	Pause(o.t, time.Second) // for the end of an enable
}

func (o overridden) set(flags ...string) {
	o.t.Helper()
	o.node.RequireTool(o.t, append([]string{"instance", "set", "orders", "127.0.0.7:80"}, flags...)...)
}

func (o overridden) listed() ServiceInfo {
	o.t.Helper()
	return List(o.t, o.node, Params{"serviceName": "orders"})
}

func TestOverride_ANacosToolChangesOnlyWhatDiffers(t *testing.T) {
	simulateOverride(t, func(o overridden) {
		o.publish(Params{"metadata": "zone=a"})
		Update(o.t, o.node, o.at.With(Params{"weight": "5", "enabled": "true", "metadata": "zone=a"}))
		o.publish(Params{"metadata": "zone=b"})
		host := OnlyHost(o.t, o.listed())
		require.InDelta(o.t, 5, host.Weight, 0)
		require.Equal(o.t, "b", host.Metadata["zone"])
		o.publish(Params{"enabled": "false"})
		require.Empty(o.t, o.listed().Hosts)
	})
}

func TestOverride_ADisableIsAlwaysStored(t *testing.T) {
	simulateOverride(t, func(o overridden) {
		o.publish(Params{"enabled": "false"})
		Update(o.t, o.node, o.at.With(Params{"enabled": "false"}))
		o.publish(Params{"enabled": "true"})
		require.Empty(o.t, o.listed().Hosts)
	})
}

func TestOverride_AnExplicitValueIsStoredEvenIfItIsThePresentOne(t *testing.T) {
	simulateOverride(t, func(o overridden) {
		o.publish(Params{"weight": "2", "metadata": "zone=a"})
		o.set("--weight", "2", "--metadata", "zone=a")
		o.publish(Params{"weight": "3", "metadata": "zone=b"})
		host := OnlyHost(o.t, o.listed())
		require.InDelta(o.t, 2, host.Weight, 0)
		require.Equal(o.t, "a", host.Metadata["zone"])

		answer := o.node.Raw(o.t, "PATCH", "/rollcall/v1/instances", "service=orders&address=127.0.0.7:80", `{"reset":["weight"]}`,
			WithHeader("Content-Type", "application/json"))
		require.Equal(o.t, http.StatusOK, answer.Status, answer.Body)
		host = OnlyHost(o.t, o.listed())
		require.InDelta(o.t, 3, host.Weight, 0)
		require.Equal(o.t, "a", host.Metadata["zone"], "a reset keeps the other values")
	})
}

func TestOverride_AnEnableLastsUntilTheClientChangesThatValue(t *testing.T) {
	simulateOverride(t, func(o overridden) {
		o.publish(Params{"enabled": "false"})
		o.set("--enabled=true")
		o.publish(Params{"enabled": "false", "weight": "2"})
		require.Len(o.t, o.listed().Hosts, 1)
		o.publish(Params{"enabled": "true"})
		o.publish(Params{"enabled": "false"})
		require.Empty(o.t, o.listed().Hosts)
	})
}
