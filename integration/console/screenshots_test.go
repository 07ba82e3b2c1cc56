package console

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const shopYAML = `server:
  port: 8080
datasource:
  url: jdbc:mysql://db:3306/shop
  pool-size: 1
checkout:
  timeout: 3s
  retries: 2
`

// startShop returns a node with the services of a small shop. One caller of orders does not acknowledge lists.
func startShop(t *testing.T) *integration.Node {
	t.Helper()
	n := integration.StartNode(t, integration.WithArgs("--node", "n1"))
	for k, name := range []string{"orders", "billing", "cart", "catalog", "mail", "search", "stock", "web"} {
		for i := range 4 - k%3 {
			register(t, n, name, 8000+100*k+i, integration.Params{"healthy": fmt.Sprint(name != "billing" || i > 0)})
		}
		for i := range 3 - k%3 {
			caller := integration.Connect(t, n.GRPCAddr(), integration.WithClientIP(fmt.Sprintf("127.0.%d.%d", k+1, i+1)))
			caller.Subscribe(t, integration.Service{Name: name}, "")
		}
	}
	late := integration.Connect(t, n.GRPCAddr(), integration.WithoutAck(), integration.WithClientIP("127.0.0.77"))
	late.Subscribe(t, integration.Service{Name: "orders"}, "")
	_, first := late.NextPushMessage(t, patience)
	late.Answer(t, first, integration.Fields{"resultCode": 200, "success": true})
	r := n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"dataId": "orders.yaml", "group": "DEFAULT_GROUP", "type": "yaml", "content": shopYAML})
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	for id, contents := range map[string][2]string{
		"billing.yaml": {"currency: EUR", "currency: EUR"}, "cart.yaml": {"items: 50", "items: 20"}, "mail.yaml": {"retries: 3", "retries: 3"},
	} {
		storeIn(t, n, "public", id, contents[0])
		storeIn(t, n, "prod", id, contents[1])
	}
	storeIn(t, n, "prod", "alerts.yaml", "page: on-call")
	return n
}

func imageFolder(t *testing.T) string {
	t.Helper()
	folder := os.Getenv("ROLLCALL_TEST_IMAGES")
	if folder == "" {
		t.Skip("make console-screenshots runs it")
	}
	require.NoError(t, os.MkdirAll(folder, 0o750))
	return folder
}

func (b *tab) saveImage(file string, l look, height int64) {
	b.t.Helper()
	b.show(l)
	b.resize(l.width, height)
	b.lacks("Loading…")
	eval[bool](b, "scrollTo(0, 0), true")
	image, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	require.NoError(b.t, err)
	require.NoError(b.t, os.WriteFile(file, image, 0o600))
}

// TestScreenshots writes the images of docs/use/console.md; see `make console-screenshots`.
func TestScreenshots(t *testing.T) {
	folder := imageFolder(t)
	t.Run("tasks", func(t *testing.T) { shootTasks(t, folder) })
	t.Run("incident", func(t *testing.T) { shootIncident(t, folder) })
}

func shootTasks(t *testing.T, folder string) {
	t.Helper()
	b := open(t, startShop(t), "services")
	save := func(name, language, theme string) {
		height := int64(680)
		if b.offers("css=.timeline") {
			height = 880
		}
		b.saveImage(filepath.Join(folder, "console-"+name+".png"), look{language, theme, 1100}, height)
	}
	b.sees("web 3 / 3")
	save("services", "en", "light")

	b.visit("service?name=billing&address=127.0.0.1:8100")
	b.sees("As registered")
	b.until("the timeline has the instances", func() bool { return eval[bool](b, "document.querySelector('.present')?.innerText == 2") })
	save("dark-chinese", "zh", "dark")
	b.show(look{"en", "light", 1100})

	b.visit("service?name=orders")
	b.click("Select 127.0.0.1:8001")
	b.click("Drain")
	b.sees("3 of 4 callers have the new list")
	b.click("css=.toast .quiet")
	b.click("Select 127.0.0.1:8001")
	b.lacks("1 selected")
	b.lacks("Undo")
	b.until("the timeline has the drain", func() bool { return eval[bool](b, "document.querySelector('.present').innerText == 3") })
	save("drain", "en", "light")

	b.visit("configuration?group=DEFAULT_GROUP&id=orders.yaml")
	b.editorHas("pool-size")
	b.typeAtLine(5, "6")
	b.click("Review changes")
	b.until("the review is open", func() bool { return b.offers("Publish") })
	b.editorHas("pool-size: 16")
	save("review", "en", "light")
	b.click("Cancel")

	b.visit("comparison?with=prod")
	b.sees("Only in prod")
	save("compare", "en", "light")
}

// shootIncident lets three of four instances crash on a configuration. It takes minutes, which the timeline shows.
func shootIncident(t *testing.T, folder string) {
	t.Helper()
	n := integration.StartNode(t, integration.WithArgs("--node", "n1"))
	storeConfig(t, n, "orders.yaml", shopYAML, nil)
	password := n.AddUser(t, "anna", "ROLE_ADMIN")
	apps := shop{n, n.AddApplication(t, "shop", "writer")}
	for name, callees := range map[string][]string{
		"gateway": {"web", "mobile-api"}, "web": {"cart", "catalog", "checkout"}, "mobile-api": {"catalog", "search"},
		"cart": {"stock"}, "catalog": {"stock", "pricing"}, "search": {"pricing"}, "stock": nil, "pricing": nil, "billing": nil,
	} {
		apps.provide(t, name, callees...)
	}
	caller := apps.provide(t, "checkout", "orders", "billing")
	var processes []process
	for k := range 4 { // a rolling restart shows that the application deregisters
		old := apps.startOrders(t, 11+k)
		old.Deregister(t, integration.Service{Name: "orders"}, integration.Instance(fmt.Sprint("127.0.1.", 11+k), 8080)).OK(t)
		old.Close()
		processes = append(processes, apps.startOrders(t, 1+k))
	}
	<-time.After(6 * time.Minute)

	b := open(t, n, "configuration?group=SHOP&id=orders.yaml")
	b.logIn("anna", password)
	b.editorHas("pool-size")
	b.typeAtLine(5, "000")
	b.click("Review changes")
	b.click("Publish")
	b.sees("Version 2 is published")
	for _, p := range processes {
		p.readConfig(t)
	}
	<-time.After(4 * time.Second)
	crash(t, caller, 1, processes[1:]...)
	<-time.After(time.Minute)

	b.visit("overview")
	b.sees("Changed before", "3 lost · 1 left")
	b.saveImage(filepath.Join(folder, "console-overview.png"), look{"en", "light", 1100}, 596)
	b.visit("service?name=orders")
	b.sees("Changed before", "Listens to")
	b.saveImage(filepath.Join(folder, "incident.png"), look{"en", "light", 1100}, 548)
}
