package link_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

const password = "correct horse battery"

// site is a node with users, and a shell of its administrator. The user link may use only the namespace shop.
type site struct {
	clitest.Shell
	*line
	node *clitest.Node
}

func startSite(t *testing.T) site {
	t.Helper()
	sh, n := clitest.Start(t)
	require.NoError(t, n.Admin.AddRule(t.Context(), "shop", api.Rule{Resource: "shop:*:*", Action: "rw"}))
	require.NoError(t, n.Admin.AddUser(t.Context(), "link", password, "", []string{"shop"}, true))
	l := newLine(t, n)
	return site{sh.Input(password).With("ROLLCALL_SERVER", l.address), l, n}
}

// linkTo returns the command line of a link to a site.
func linkTo(address, more string) string {
	return "link " + address + " --username link --password-file - " + more
}

func (s site) startLink(address, more string) *clitest.Process {
	return s.Start(strings.Fields(linkTo(address, more))...)
}

func (s site) register(t *testing.T, namespace, service string, port int, weight float64) {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Namespace, cfg.Token, cfg.CallTimeout = []string{s.address}, namespace, s.node.Token, time.Minute
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	i := naming.NewInstance("127.0.0.1", port)
	i.Weight = weight
	require.NoError(t, c.Register(t.Context(), naming.ServiceKey{Name: service}, i))
}

func (s site) count(t *testing.T, namespace, service string) int {
	t.Helper()
	list, _ := s.node.Admin.Instances(t.Context(), naming.ServiceKey{Namespace: namespace, Group: naming.DefaultGroup, Name: service}, "", false)
	return len(list.Hosts)
}

func awaitOutput(t *testing.T, p *clitest.Process, text string) {
	t.Helper()
	clitest.Eventually(t, func() bool { return strings.Contains(p.Out(), text) || p.Notes() != "" }, text)
	require.Contains(t, p.Out(), text, p.Notes())
}

func monitorOf(p *clitest.Process) string {
	return "http://" + regexp.MustCompile(`/metrics at (\S+)`).FindStringSubmatch(p.Out())[1]
}

func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	answer, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer.StatusCode, string(text)
}

func TestLink_CopiesReportsAndStops(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	other := there.address
	there.register(t, "shop", "orders", 80, 1)
	here.Expect(linkTo(other, "-n shop --check"), 1, "no link seems to run")

	down := newLine(t, there.node)
	down.cut()
	p := here.startLink(down.address+","+other, "-n shop --listen 127.0.0.1:0")
	awaitOutput(t, p, "linked 1 service: 1 instance copied here, 0 there")
	monitor := monitorOf(p)
	clitest.Eventually(t, func() bool { status, _ := get(t, monitor+"/readyz"); return status == http.StatusOK })
	_, metrics := get(t, monitor+"/metrics")
	require.Contains(t, metrics, `rollcall_link_registered_instances{side="there"} 1`)
	require.Contains(t, metrics, `rollcall_link_copies{side="here"} 1`)
	here.Expect(linkTo(other, "-n shop --check"), 0, "equal: 1 of 1 services; registered there: 1, here: 0")

	there.cut()
	awaitOutput(t, p, "does not answer")
	clitest.Eventually(t, func() bool { status, _ := get(t, monitor+"/readyz"); return status == http.StatusServiceUnavailable })
	require.Equal(t, 1, here.count(t, "shop", "orders"))
	require.Zero(t, p.Stop().Code)
	clitest.Eventually(t, func() bool { return here.count(t, "shop", "orders") == 0 })
}

func TestLink_TwoSites_KeepTheirListsWhileTheLineIsCut(t *testing.T) {
	t.Parallel()
	a, b := startSite(t), startSite(t)
	a.register(t, "shop", "orders", 80, 1)
	b.register(t, "shop", "orders", 81, 1)
	toA, toB := newLine(t, a.node), newLine(t, b.node)
	links := []*clitest.Process{a.startLink(toB.address, "-n shop"), b.startLink(toA.address, "-n shop")}
	await := func(text string, instances int) {
		for _, p := range links {
			awaitOutput(t, p, text)
		}
		clitest.Eventually(t, func() bool {
			return a.count(t, "shop", "orders") == instances && b.count(t, "shop", "orders") == instances
		})
	}
	await("linked 1 service", 2)
	a.Expect("instance drain orders 127.0.0.1:81 -n shop", 1, "copy")
	a.Expect("instance drain orders 127.0.0.1:80 -n shop --wait 1m --settle 0s", 0, "safe to stop")
	require.Equal(t, 1, b.count(t, "shop", "orders"))
	a.register(t, "public", "web", 80, 1)
	a.Expect("instance drain 127.0.0.1:80 -n shop --wait 1m --settle 0s", 4, "the address still gets calls in web")
	a.Expect("instance undrain 127.0.0.1:80 -n shop", 0, "left out namespace public")
	await("linked 1 service", 2)
	toA.cut()
	toB.cut()
	await("does not answer", 2)
	a.Expect("instance drain orders 127.0.0.1:80 -n shop --wait 100ms", 1, "the link at 127.0.0.1 may still have a copy")
	a.Expect("instance undrain orders 127.0.0.1:80 -n shop", 0, "undrained")
	toA.restore(t)
	toB.restore(t)
	b.register(t, "shop", "orders", 82, 1)
	await("linked again", 3)
}

func TestLink_Check_NamesEachDifference(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	here.register(t, "shop", "orders", 80, 1)
	there.register(t, "shop", "orders", 80, 5)
	there.register(t, "shop", "stock", 81, 1)
	db := naming.NewInstance("127.0.0.1", 1)
	db.Ephemeral = false
	require.NoError(t, there.node.Admin.Register(t.Context(), naming.ServiceKey{Namespace: "shop", Group: "G", Name: "db"}, db))

	asJSON := here.startLink(there.address, "-n shop --check -o json --service orders")
	here.Expect(linkTo(there.address, "-n shop --check"), 1, `orders 127.0.0.1:80: weight is 5 there, 1 here
stock 127.0.0.1:81: registered there, missing here
G@@db 127.0.0.1:1: persistent there, missing here; copy it with rollcall migrate
compared only the namespace shop; --all-namespaces compares the others too
equal: 0 of 3 services; registered there: 2, here: 1
`)
	here.Expect(linkTo(there.address, "-n shop --check --service none*"), 1, "compared only the services that match none*\nequal: 0 of 0")
	var result link.Comparison
	require.NoError(t, json.Unmarshal([]byte(asJSON.Wait().Out), &result))
	require.Len(t, result.Differences, 1)
	require.Equal(t, link.KindChanged, result.Differences[0].Kind)
	require.Zero(t, here.count(t, "shop", "stock"))
	here.Expect(linkTo(there.address, "-n shop --check --service typo"), 1, "no service matches")
	startSite(t).Expect(linkTo(startSite(t).address, "-n shop --check"), 1, "neither side has a service")
}

func TestLink_AllNamespaces_IncludesLaterOnes(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	require.NoError(t, there.node.Admin.Grant(t.Context(), "link", account.RoleAdmin, true))
	there.register(t, "shop", "orders", 80, 1)
	awaitOutput(t, here.startLink(there.address, "--all-namespaces"), "linked 1 service")
	here.register(t, "late", "orders", 80, 1)
	clitest.Eventually(t, func() bool { return there.count(t, "late", "orders") == 1 })
	require.Equal(t, 1, here.count(t, "shop", "orders"))
}

func TestLink_RenewsItsToken(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	here.register(t, "shop", "orders", 80, 1)
	awaitOutput(t, here.startLink(there.address, "-n shop"), "linked 1 service")
	require.NoError(t, there.node.Admin.DoForm(t.Context(), endpoint.ReplaceTokenKey,
		endpoint.KeyRotation{Now: true})) // every token of a login ends
	here.register(t, "shop", "orders", 81, 1)
	here.register(t, "shop", "stock", 82, 1)
	clitest.Eventually(t, func() bool { return there.count(t, "shop", "orders")+there.count(t, "shop", "stock") == 3 })
}

func TestLink_RefusesWhatCannotWork(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	own, other := here.address, there.address
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"version":"2.0.4"}`) }))
	t.Cleanup(old.Close)
	here.Input("wrong").Expect(linkTo(other, "-n shop"), 1, "check the name and the password")
	here.Expect(linkTo(other, "-n secret"), 1, "name a user with --username that may read and write")
	here.Expect("link "+other, 1, "name a user with --username")
	here.Expect("link "+clitest.StoppedServer(), 1, "no answer from")
	here.Expect("link "+old.URL, 1, "is Nacos 2.0.4, which cannot take copies: add --one-way")
	here.Expect("link "+other+" --server "+old.URL, 1, "is not a Rollcall node")
	here.Expect("link "+newLine(t, here.node).address, 1, "cannot be linked to itself")
	for line, want := range map[string]string{
		own:                               "cannot be linked to itself",
		other + " --all-namespaces -n a":  "exclude each other",
		other + " --check --hold 1s":      "hold",
		other + " --keep -1s":             "negative",
		other + " --listen 9850":          "host:port",
		other + " --group G":              "--service 'G@@*'",
		other + " -o json":                "only --check",
		other + " --password-file secret": "needs --username",
	} {
		here.Expect("link "+line, 2, want)
	}
}
