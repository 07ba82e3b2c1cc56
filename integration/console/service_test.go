package console

import (
	"encoding/json"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
)

// instancesOf returns the instances of orders as the node has them.
func instancesOf(t testing.TB, n *integration.Node) []api.Instance {
	t.Helper()
	var list api.List[api.Instance]
	r := n.Do(t, "GET", "/rollcall/v1/instances", integration.Params{"service": "orders"})
	require.NoError(t, json.Unmarshal([]byte(r.Body), &list), r.Body)
	return list.Items
}

func TestService_NewcomerDrainsTheFirstInstance(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "services")
	b.sees("No services yet", "curl")
	shown := eval[string](b, "[...document.querySelectorAll('.empty code')].at(-1).textContent")
	out, err := exec.CommandContext(t.Context(), "sh", "-c", shown).CombinedOutput() //nolint:gosec // the command that the page offers
	require.NoError(t, err, string(out))
	b.click("orders")
	b.click("127.0.0.1:8080")
	b.sees("1 of 1 in traffic", "As registered")

	b.press("d")
	b.sees("127.0.0.1:8080 out of traffic. Safe to stop.", "Out of traffic: drained by hand ·")
	require.Equal(t, api.InstanceDrained, instancesOf(t, n)[0].State)
	b.click("Reason and end…")
	b.choose("End time", "After 1 h at the latest")
	b.fill("Reason", hostile)
	b.click("Save")
	b.sees("The drain ends at", hostile)
	require.NotZero(t, instancesOf(t, n)[0].Override.Drain.Until)
	b.check("service-drained")
	b.click("Back into traffic")
	b.sees("Back in traffic: 127.0.0.1:8080")
	b.lacks("Safe to stop")
	require.True(t, instancesOf(t, n)[0].InTraffic)

	b.click("Weight…")
	b.fill("Weight", "5")
	b.click("Save")
	b.sees("1 → 5")
	b.sees("Changed 127.0.0.1:8080")
	b.click("Undo")
	b.lacks("1 → 5")
	require.Nil(t, instancesOf(t, n)[0].Override)

	b.click("Deregister…")
	b.click("Deregister")
	b.sees("Gone: deregistered", "All instances have been removed")
	require.Empty(t, instancesOf(t, n))
}

func TestService_SafeToStopWaitsForEveryCaller(t *testing.T) {
	t.Parallel()
	n, svc := integration.StartNode(t), integration.Service{Name: "orders"}
	for port := range 3 {
		register(t, n, svc.Name, 8080+port, nil)
	}
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, svc, "")
	late := integration.Connect(t, n.GRPCAddr(), integration.WithoutAck(), integration.WithClientIP("127.0.0.77"))
	late.Subscribe(t, svc, "")
	acknowledge := func(hosts int) {
		for {
			info, m := late.NextPushMessage(t, patience)
			late.Answer(t, m, integration.Fields{"resultCode": 200, "success": true})
			if len(info.Hosts) == hosts {
				return
			}
		}
	}
	acknowledge(3)

	b := open(t, n, "service?name=orders")
	b.click("Select 127.0.0.1:8080")
	b.click("Select 127.0.0.1:8081")
	eval[bool](b, `new MutationObserver(() => { window.saidSafe ||= probe.text().includes('Safe to stop') })
		.observe(document.body, {subtree: true, childList: true, characterData: true}), true`)
	b.click("Drain")
	waiting := []string{"Do not stop yet.", "1 of 2 callers have the new list.", "Waiting for integration 127.0.0.77", "2 selected"}
	b.sees(waiting...)
	b.check("service-draining")
	require.False(t, eval[bool](b, "!!window.saidSafe"))
	b.reload()
	b.sees(waiting...)
	require.NotContains(t, b.text(), "Safe to stop")

	late.Collect(t, 100*time.Millisecond) // these pushes have timed out; the node repeats the last one
	acknowledge(1)
	b.sees("127.0.0.1:8080, 127.0.0.1:8081 out of traffic. Safe to stop.", "2 of 2 callers have the new list.")
	b.click("Back into traffic")
	b.sees("3 of 3 in traffic")

	acknowledge(3)
	b.click("Drain")
	b.sees(waiting...)
	late.Close()
	b.sees("Subscribers lost their connection before they acknowledged (1)", "Do not stop yet.")
}

func TestService_SettingsAndChecks(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "services")
	b.click("Register an instance…")
	b.fill("Service", "db")
	b.fill("Address", n.Addr())
	b.choose("Kind", "Persistent")
	b.fill("Metadata", "note="+hostile+"\nlong="+strings.Repeat("x", 900))
	b.click("Register")
	b.click(n.Addr())
	b.click("Probe now")
	b.until("a probe has a result", func() bool { return regexp.MustCompile(`Node \S+ Passed`).MatchString(b.text()) })
	b.sees(hostile)
	b.check("service-persistent")

	b.click("css=.page .tabs a:last-child")
	b.click("Edit…")
	b.fill("Protection threshold (%)", "50")
	b.fill("Metadata", "team=shop")
	b.click("Save")
	b.sees("50 %", "team=shop")
	b.click("css=.service-settings .card:nth-child(2) button")
	b.choose("Kind", "HTTP")
	b.fill("Path", "/console/")
	b.check("service-check")
	b.click("Save")
	b.sees("Path /console/")
	var got api.Service
	require.NoError(t, json.Unmarshal([]byte(n.RequireTool(t, "service", "get", "db", "-o", "json")), &got))
	require.Equal(t, new(0.5), got.ProtectThreshold)
	require.Equal(t, "/console/", got.Clusters[0].Check.Path)

	require.False(t, b.offers("Delete the service…"))
	n.RequireTool(t, "instance", "deregister", "db", n.Addr())
	b.click("Delete the service…")
	b.click("Delete the service")
	b.sees("No services yet")
}

func TestService_EphemeralServiceGetsACheck(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 1, nil)
	b := open(t, n, "service?name=orders&tab=settings")
	b.sees("No checks")
	b.click("css=.service-settings .card:nth-child(2) button")
	b.choose("Kind", "HTTP")
	b.click("Save")
	b.sees("Every instance in traffic fails this check")
	b.click("Save although every instance fails this check")
	b.click("Save")
	b.lacks("No checks")
	b.visit("service?name=orders&address=127.0.0.1:1")
	b.sees("check failed · connection refused", "Probe now")
	b.check("service-ephemeral-check")
}

func TestService_ReaderChangesNothing(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	n.RequireTool(t, "instance", "drain", "orders", "127.0.0.1:8080")
	b := openAs(t, n, "reader", "service?name=orders&address=127.0.0.1:8080&selected=127.0.0.1:8080")
	b.sees("Out of traffic: drained", "Safe to stop.", "As registered")
	require.Zero(t, eval[int](b, "document.querySelectorAll('main [data-writes]').length"))
	b.visit("service?name=orders&tab=settings")
	b.sees("Protection threshold")
	require.Zero(t, eval[int](b, "document.querySelectorAll('main [data-writes]').length"))
}
