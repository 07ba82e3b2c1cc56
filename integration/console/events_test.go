package console

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
	"rollcall/internal/problem/message"
)

const eventFilter = "Filter by name, kind, address or time"

func TestEvents_AreFoldedFilteredAndLinked(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "events")
	b.sees("No events", "Events are stored since")
	register(t, n, "risk-service", 8080, nil)
	b.sees("Registered risk-service 127.0.0.1:8080")

	b.click("Pause")
	register(t, n, "billing", 8081, nil)
	b.sees("1 new")
	require.NotContains(t, b.text(), "billing")
	b.click("1 new")
	b.sees("Registered billing")
	b.click("Resume")

	for k := range 260 {
		register(t, n, "workers", 9000+k, nil)
	}
	b.sees("Registered ×250 workers 250 addresses")
	b.click("css=.event-fold")
	b.sees("workers 127.0.0.1:9259")
	eval[bool](b, "scrollTo(0, 600), true")
	n.RequireTool(t, "instance", "set", "risk-service", "127.0.0.1:8080", "--weight", "5")
	b.sees("1 new")
	require.NotContains(t, b.text(), "weight=5", "rows stay while the page is scrolled into them")
	b.click("1 new")
	b.click("css=.event-fold")
	n.RequireTool(t, "instance", "drain", "billing", "127.0.0.1:8081", "--reason", hostile)
	for _, content := range []string{"pool: 1", "pool: 2"} {
		r := n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"dataId": "app.yaml", "group": "DEFAULT_GROUP", "content": content})
		require.Equal(t, http.StatusOK, r.Status, r.Body)
	}
	b.sees("<script>alert(1)</script>", "weight=1 → weight=5", "Drained billing", "version 2")
	b.check("events")
	b.click("Older events")
	b.sees("Registered ×", "Newest events")

	for _, filter := range []string{"risk", "service:risk", "127.0.0.1:8080 last:15m"} {
		b.visit("events")
		b.sees("workers")
		b.fill(eventFilter, filter)
		b.lacks("workers")
		b.sees("Registered risk-service", "weight=5")
	}
	b.fill(eventFilter, "kind:drained")
	b.lacks("risk-service")
	b.sees("Drained billing")
	b.fill(eventFilter, "actor:nobody")
	b.sees("No events")
	b.visit("events?dataId=app.yaml&kind=config-changed&last=15")
	b.lacks("Configuration created")
	b.click("app.yaml")
	b.isAt("configuration?ns=public&group=DEFAULT_GROUP&id=app.yaml&tab=history&b=2")
	b.visit("events?until=2020-01-01T00:00:00Z")
	b.sees("No events")

	b.visit("settings?tab=audit")
	b.click("app.yaml · public")
	b.isAt("configuration?ns=public&group=DEFAULT_GROUP&id=app.yaml&tab=history&b=2")
	b.visit("settings?tab=audit")
	b.click("127.0.0.1:8081 · billing · public")
	b.isAt("service?ns=public&group=DEFAULT_GROUP&name=billing&address=127.0.0.1%3A8081")
}

func TestEvents_TextsOfPushesAndChecks_AreChinese(t *testing.T) {
	t.Parallel()
	b, node := openThrough(t, integration.StartNode(t), "events")
	var page api.Events
	for k, m := range []*api.Message{
		message.New("event.push-failed", "agent", "Nacos-Java-Client:v2.5.1"),
		message.New("event.check-misconfigured", "detail", "127.0.0.9:80 is not probed: check-deny has it"),
	} {
		page.Items = append(page.Items, api.Event{
			ID: fmt.Sprint(k), Kind: api.EventKind(m.Code[len("event."):]), Service: "orders", Text: message.Text(m), TextMessage: m.Encode(),
		})
	}
	node.answer.Store(jsonResponse(t, page))
	b.reopen("events")
	b.speaksChinese("订阅者拒绝了推送，或未确认；SDK 为 Nacos-Java-Client:v2.5.1", "不允许探测 127.0.0.9:80：该地址在 --check-deny 中")
}

func TestClients_ConnectionForConfigurations_SaysSo(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	application(t, n, "billing", "2.5.1").Subscribe(t, integration.Service{Name: "orders"}, "")
	configs := integration.Connect(t, n.GRPCAddr(), integration.WithSetup(integration.Fields{
		"clientVersion": "Nacos-Java-Client:v2.5.1", "labels": integration.Fields{"source": "sdk", "module": "config", "AppName": "billing"},
	}))
	b := open(t, n, "clients")
	b.sees("Subscribes to 1", "Connection for configurations")
	listenToAppYAML(t, configs, "a: 1")
	b.sees("Listens to 1 configuration")
}
