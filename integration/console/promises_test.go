package console

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestDeregister_SaysWhatEachKindOfClientDoes(t *testing.T) {
	t.Parallel()
	n, orders := integration.StartNode(t), integration.Service{Name: "orders"}
	integration.Connect(t, n.GRPCAddr()).Register(t, orders, integration.Instance("127.0.0.1", 8080)).OK(t)
	register(t, n, "orders", 8081, nil)
	register(t, n, "db", n.HTTPPort(), integration.Params{"ephemeral": "false"})
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, orders, "")
	b := open(t, n, "service?name=db")
	ask := func(address string) {
		b.click("More actions: " + address)
		b.click("Deregister…")
	}
	ask(n.Addr())
	b.sees("stays away until somebody registers it again")
	b.click("Cancel")

	b.visit("service?name=orders")
	ask("127.0.0.1:8081")
	b.sees("still sends heartbeats registers again")
	b.click("Deregister")
	b.sees("Deregistered 127.0.0.1:8081")
	ask("127.0.0.1:8080")
	b.sees("stays away until it reconnects or restarts", "This leaves the callers of orders without an instance.")
	require.NotContains(t, b.text(), "registers again")
	b.check("deregister")
}

func TestInstances_WithoutAQuorum_DialogsSayWhatIsUnknown(t *testing.T) {
	t.Parallel()
	c := integration.StartCluster(t, 2)
	n := c.Running()[0]
	integration.Connect(t, n.GRPCAddr()).
		Register(t, integration.Service{Name: "orders"}, integration.Instance("127.0.0.1", 8080)).OK(t)
	b := open(t, n, "service?name=orders")
	b.sees("1 of 1 in traffic")
	c.Running()[1].Kill(t)
	b.sees("No quorum")
	b.click("More actions: 127.0.0.1:8080")
	b.click("Deregister…")
	b.sees("It is not known whether callers need these instances.")
	b.shoot("deregister-unknown")
	b.click("Cancel")

	// A registration would replace the values of the instance that the console has failed to look up.
	b.click("More actions")
	b.click("Register an instance…")
	b.fill("Address", "127.0.0.1:8080")
	b.fill("Weight", "7")
	b.click("Register")
	b.until("the failure is shown", func() bool { return b.offers("css=[role=alert]") })
	require.Empty(t, instancesOf(t, n)[0].OtherPublishers)
}

func TestDrain_WithAnEndTime_SaysThatARestartCanEndIt(t *testing.T) {
	t.Parallel()
	n, orders := integration.StartNode(t), integration.Service{Name: "orders"}
	start := func(marker string) {
		metadata := map[string]string{"rollcall.start": marker}
		i := integration.Instance("127.0.0.1", 8080, integration.Fields{"metadata": metadata})
		integration.Connect(t, n.GRPCAddr()).Register(t, orders, i).OK(t)
	}
	start("first")
	b := open(t, n, "host?ip=127.0.0.1")
	b.click("Drain all…")
	b.choose("End time", "After 4 h at the latest")
	b.sees("It ends earlier if the instance deregisters", "restarts with the Rollcall Go SDK")
	b.check("host-drain-end")
	b.click("Drain anyway")
	b.sees("A restart can end it earlier.")
	start("second")
	b.lacks("out of traffic.")
	require.True(t, instancesOf(t, n)[0].InTraffic)
}

func TestDrain_ThatReachesTheThreshold_WarnsAndIsNotSafe(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	register(t, n, "orders", 8081, nil)
	register(t, n, "orders", 8082, integration.Params{"healthy": "false"})
	n.RequireTool(t, "service", "set", "orders", "--protect-threshold", "0.5")
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
	b := open(t, n, "service?name=orders")
	b.click("Drain")
	b.sees("This reaches the protection threshold of orders")
	require.True(t, instancesOf(t, n)[0].InTraffic)
	b.click("Drain anyway")
	b.sees("Yes, by protection", "1 of 1 caller has the new list.", "Do not stop yet.", "protection threshold")
	require.NotContains(t, b.text(), "Safe to stop")
}

func TestDrain_RefusedForANewState_WarnsBeforeTheNextAttempt(t *testing.T) {
	t.Parallel()
	for place, opens := range map[string][]string{
		"service?name=orders": {"More actions: 127.0.0.1:8080", "Drain with a reason…"},
		"host?ip=127.0.0.1":   {"Drain all…"},
	} {
		t.Run(place, func(t *testing.T) {
			t.Parallel()
			n := integration.StartNode(t)
			register(t, n, "orders", 8080, nil)
			register(t, n, "orders", 8080, integration.Params{"ip": "127.0.0.2"})
			integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
			b := open(t, n, place)
			for _, control := range opens {
				b.click(control)
			}
			b.until("the dialog is ready", func() bool { return b.offers("Cancel") && b.offers("Drain") })
			n.RequireTool(t, "instance", "deregister", "orders", "127.0.0.2:8080")
			b.click("Drain")
			b.sees("Nothing was changed, because callers need an instance: 127.0.0.1:8080")
			b.click("Drain anyway")
			b.sees("Callers have no working instance")

			b.visit("overview")
			b.sees("choose “Back into traffic”")
			require.NotContains(t, b.text(), "rollcall instance undrain")
		})
	}
}

func TestDrain_TwiceInARow_IsOneChange(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	b := open(t, n, "service?name=orders")
	b.until("the page offers Drain", func() bool { return b.offers("Drain") })
	eval[bool](b, `(real => (window.drains = 0, window.fetch = (url, init) => {
		if (init?.method === 'POST' && /\/instances\/(drain|steps)/.test(url)) window.drains++
		return real(url, init)
	}, true))(fetch)`)

	// The second click of a double click counts for nothing, however late it comes.
	at := eval[[]float64](b, "probe.point('Drain')")
	b.do(chromedp.MouseClickXY(at[0], at[1], chromedp.ClickCount(2)))
	require.Zero(t, eval[int](b, "drains"))

	eval[bool](b, "(button => (button.click(), button.click(), true))(probe.find('Drain'))")
	b.sees("Drained 127.0.0.1:8080", "Safe to stop.")
	require.Equal(t, 2, eval[int](b, "drains"), "a dry run and the drain")
	require.Equal(t, 1, eval[int](b, "document.querySelectorAll('.toast').length"))
}

func TestCheck_TurningItOff_WarnsOfTheDeadInstance(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 1, integration.Params{"ephemeral": "false"})
	b := open(t, n, "service?name=orders")
	b.sees("Unhealthy · check failed")
	b.visit("service?name=orders&tab=settings")
	b.click("css=.service-settings .card:nth-child(2) button")
	b.choose("Kind", "No checks")
	b.sees("This can send calls to instances that do not pass the check: 127.0.0.1:1")
	require.False(t, b.offers("Save"))
	b.check("check-off")
	b.click("Turn off anyway")
	b.sees("1 of 1 in traffic")
}

func TestCheck_WithAMistypedPath_IsRefused_AndThenAdvisedToCorrect(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	app := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(app.Close)
	address, err := url.Parse(app.URL)
	require.NoError(t, err)
	register(t, n, "orders", 0, integration.Params{"port": address.Port(), "ephemeral": "false"})
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
	b := open(t, n, "service?name=orders&tab=settings")
	b.click("css=.service-settings .card:nth-child(2) button")
	b.choose("Kind", "HTTP")
	b.fill("Path", "/helth")
	b.click("Save")
	const anyway = "Save although every instance fails this check"
	b.click(anyway)
	b.fill("Path", "/healht")
	const confirmed = "[...document.querySelectorAll('dialog [type=checkbox]')].at(-1).checked"
	require.False(t, eval[bool](b, confirmed), "a confirmation covers only the settings that were tried")
	b.click(anyway)
	b.click("Save")
	b.sees("Path /healht")
	const advice = "correct the health check in the settings of the service"
	b.visit("overview")
	b.sees("Protection is active", advice)
	n.RequireTool(t, "service", "set", "orders", "--protect-threshold", "off")
	b.visit("service?name=orders")
	b.sees("Callers have no instance", advice)
	require.NotContains(t, b.text(), "Bring an instance back")
}

func TestCallers_ShowARendererThatCannotReload(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	renderer := integration.Connect(t, n.GRPCAddr())
	renderer.Subscribe(t, integration.Service{Name: "orders"}, "")
	renderer.Call(t, "RollcallRenderRequest", integration.Fields{"failed": true}).OK(t)
	b := open(t, n, "service?name=orders&tab=callers")
	b.sees("Cannot reload")
	renderer.Call(t, "RollcallRenderRequest", integration.Fields{"failed": false}).OK(t)
	b.sees("Up to date")
}

func TestHost_OnAPhone_LabelsTheTraffic(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	b := open(t, n, "host?ip=127.0.0.1")
	b.resize(360, 740)
	b.sees("127.0.0.1:8080")
	const label = `getComputedStyle(document.querySelector('td[data-label="In traffic"]'), '::before').content`
	require.Equal(t, `"In traffic"`, eval[string](b, label))
}

func TestService_ProblemsThatCannotBeRead_AreReported(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	b := open(t, n, "services")
	b.sees("orders")
	eval[bool](b, `(real => (window.fetch = (url, init) => url.includes('/service/problems')
		? Promise.resolve(Response.json({code: 'internal', text: 'no diagnosis'}, {status: 500}))
		: real(url, init), true))(fetch)`)
	b.click("orders")
	b.until("the failure is shown", func() bool { return b.offers("css=main [role=alert]") })
}
