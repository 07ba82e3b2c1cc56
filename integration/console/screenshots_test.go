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

// TestScreenshots writes the images of docs/use/console.md; see `make console-screenshots`.
func TestScreenshots(t *testing.T) {
	folder := os.Getenv("ROLLCALL_TEST_IMAGES")
	if folder == "" {
		t.Skip("make console-screenshots runs it")
	}
	require.NoError(t, os.MkdirAll(folder, 0o750))
	n := startShop(t)
	b := open(t, n, "overview")
	save := func(name, language, theme string) {
		b.show(look{language, theme, 1100})
		b.resize(1100, 680)
		b.lacks("Loading…")
		image, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(folder, "console-"+name+".png"), image, 0o600))
	}
	b.sees("billing")
	// A node takes a sample every 15 s. Each one gets some changes.
	for sample, changes := range []int{4, 12, 7, 18, 9, 14} {
		for k := range changes {
			register(t, n, "web", 8700, integration.Params{"weight": fmt.Sprint(1 + (changes-1-k)%3)})
		}
		require.Eventually(t, func() bool {
			return eval[int](b, "Number(document.querySelector('.plot')?.ariaValueMax ?? 0)") > sample
		}, time.Minute, time.Second)
	}
	save("overview", "en", "light")

	b.visit("services")
	b.sees("web DEFAULT_GROUP")
	save("services", "en", "light")

	b.visit("service?name=billing&address=127.0.0.1:8100")
	b.sees("As registered")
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
