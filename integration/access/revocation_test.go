package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/providertest"
)

const directoryPassword = "secret of the directory"

// revocation checks "End access" in docs/operate/security.md. It changes data in rounds, and requires that no leaver
// receives a round that began after its deadline.
type revocation struct {
	*Cluster
	directory      *providertest.Directory
	issuer, leaked *providertest.Issuer
	publisher      *Conn
	witnesses      []*receiver // one at each node; they keep their access
	leavers        map[string]*leaver
	rounds         []time.Time
}

// leaver is a receiver that loses its access.
type leaver struct {
	*receiver
	lose   func()
	lost   time.Time                // zero: not yet
	delays map[string]time.Duration // that the manual allows, by the way
}

func startRevocation(t *testing.T, options ...Option) *revocation {
	t.Helper()
	c := &revocation{
		directory: providertest.NewDirectory(t), issuer: providertest.NewIssuer(t), leaked: providertest.NewIssuer(t),
		leavers: make(map[string]*leaver),
	}
	file := providertest.File(t, c.directory.Settings("dir"), c.issuer.Workloads("apps"), c.leaked.Workloads("leaked"))
	c.Cluster = StartCluster(t, 3, append(options, WithArgs("--providers-file", file))...)
	for _, provider := range []string{"dir", "apps", "leaked"} {
		c.run(t, "role bind writer --group staff --provider "+provider)
	}
	token := c.Nodes[0].AddApplication(t, "witness", "writer")
	for _, n := range c.Nodes {
		c.witnesses = append(c.witnesses, startReceiver(t, n, token))
	}
	c.publisher = Connect(t, c.Nodes[0].GRPCAddr(), WithLogin(token))
	return c
}

func (c *revocation) run(t *testing.T, command string) {
	t.Helper()
	c.Nodes[0].RequireTool(t, append(strings.Fields(command), "--yes")...)
}

func (c *revocation) login(t *testing.T, name, password string) string {
	t.Helper()
	var answer struct{ AccessToken string }
	Eventually(t, time.Minute, func() error { // a busy directory can time out
		r := c.Nodes[0].Do(t, "POST", "/nacos/v1/auth/login", Params{"username": name, "password": password}, WithoutLogin())
		if r.Status != http.StatusOK {
			return fmt.Errorf("login of %s: %s", name, r.Body)
		}
		return json.Unmarshal([]byte(r.Body), &answer)
	})
	return answer.AccessToken
}

// employee returns the token of a new user of the directory.
func (c *revocation) employee(t *testing.T, name, group string) string {
	t.Helper()
	c.directory.SetUser(name, directoryPassword, group)
	return c.login(t, name, directoryPassword)
}

func staffToken(issuer *providertest.Issuer, subject string, lifetime time.Duration) string {
	return issuer.Token(providertest.Claims{"sub": subject, "groups": "staff", "exp": time.Now().Add(lifetime).Unix()})
}

func (c *revocation) add(t *testing.T, name, token string, lose func()) *leaver {
	t.Helper()
	c.leavers[name] = &leaver{receiver: startReceiver(t, c.Nodes[len(c.leavers)%3], token), lose: lose}
	return c.leavers[name]
}

// addRevoked adds a leaver for each revocation that applies at once, except that of all sessions.
func (c *revocation) addRevoked(t *testing.T) {
	t.Helper()
	n := c.Nodes[0]
	user := func(name string) string { return c.login(t, name, n.AddUser(t, name, "writer")) }
	c.run(t, "role bind writer --provider dir --group guests")
	c.run(t, "role allow shop r public:*:*")
	secret := n.AddApplication(t, "billing", "writer")
	var id string
	for line := range strings.Lines(n.RequireTool(t, "token", "list")) {
		if strings.Contains(line, "billing") {
			id = strings.Fields(line)[0]
		}
	}
	for _, x := range [][2]string{
		{"user logout anna", user("anna")},
		{"user password ben --password-file " + TextFile(t, "another long phrase"), user("ben")},
		{"user disable cart", n.AddApplication(t, "cart", "writer")},
		{"user remove mail", n.AddApplication(t, "mail", "writer")},
		{"user revoke stock writer", n.AddApplication(t, "stock", "writer")},
		{"role revoke shop r public:*:*", n.AddApplication(t, "search", "shop")},
		{"token remove " + id, c.login(t, "billing", secret)},
		{"role unbind writer --provider dir --group guests", c.employee(t, "dora", "guests")},
		{"user logout dir/emil", c.employee(t, "emil", "staff")},
		{"user logout apps/job", staffToken(c.issuer, "job", time.Hour)},
	} {
		c.add(t, x[0], x[1], func() { c.run(t, x[0]) })
	}
	withdraw := sync.OnceFunc(func() {
		c.leaked.RotateKey()
		for _, n := range c.Nodes { // this fetches the keys
			n.RequireTool(t, "auth", "test", "leaked", "--token-file", TextFile(t, staffToken(c.leaked, "job", time.Hour)))
		}
	})
	forged := staffToken(c.leaked, "forger", time.Hour)
	c.add(t, "withdrawn key", forged, withdraw)
	c.add(t, "login with a withdrawn key", c.login(t, "forger", forged), withdraw)
}

// round changes all kinds of data, and waits until each node has sent that in each way.
func (c *revocation) round(t *testing.T) int {
	t.Helper()
	n := len(c.rounds)
	c.rounds = append(c.rounds, time.Now())
	for _, service := range []string{"orders", roundName(n)} {
		c.publisher.Register(t, Service{Name: service},
			Instance("10.0.0.1", 80, Fields{"metadata": Fields{"round": roundName(n)}})).OK(t)
	}
	for _, id := range []string{"app.yaml", roundName(n)} {
		config := Params{"dataId": id, "group": "DEFAULT_GROUP", "content": roundName(n)}
		Eventually(t, time.Minute, func() error { // a busy cluster can elect a leader
			if r := c.Nodes[0].Do(t, "POST", "/nacos/v1/cs/configs", config); r.Status != http.StatusOK {
				return fmt.Errorf("publish %s: %s", id, r.Body)
			}
			return nil
		})
	}
	for _, w := range c.witnesses {
		w.await(t, n)
	}
	return n
}

// revoke shows that the new leavers receive in all ways, and ends their access. "At once" means: when their node
// has applied the change.
func (c *revocation) revoke(t *testing.T) {
	t.Helper()
	round := c.round(t)
	for _, l := range c.leavers {
		if l.lose != nil {
			l.await(t, round)
		}
	}
	for _, l := range c.leavers {
		if l.lose != nil {
			l.lose()
			l.lose = nil
		}
		if l.lost.IsZero() {
			l.node.AwaitStatus(t, http.StatusForbidden, Params{"accessToken": l.token})
			l.lost = time.Now()
		}
	}
}

func (c *revocation) revokeAllSessions(t *testing.T) {
	t.Helper()
	c.add(t, "auth rotate --now", c.employee(t, "finn", "staff"), func() { c.run(t, "auth rotate --now") })
	c.revoke(t)
}

// check requires that nothing has arrived late, and that status lists exactly one client for each leaver.
func (c *revocation) check(t *testing.T) {
	t.Helper()
	last := c.round(t)
	c.round(t) // a leak of the previous round has arrived by then
	for name, l := range c.leavers {
		for way := range l.got {
			deadline := l.lost.Add(l.delays[way])
			require.True(t, c.rounds[last].After(deadline), "no round has tested %s, %s", name, way)
			for n, began := range c.rounds {
				if began.After(deadline) && l.has(way, n) {
					t.Errorf("%s: the %s got a change %v after its deadline", name, way, began.Sub(deadline))
				}
			}
		}
	}
	c.awaitLost(t, "no longer receives", len(c.leavers))
}

// awaitLost waits for a number of problems that contain a text.
func (c *revocation) awaitLost(t *testing.T, text string, want int) (found []api.Problem) {
	t.Helper()
	Eventually(t, time.Minute, func() error {
		var o api.Overview
		out, errs, _ := c.Nodes[1].Tool(t, "status", "-o", "json")
		if err := json.Unmarshal([]byte(out), &o); err != nil {
			return fmt.Errorf("%w: %s", err, errs)
		}
		found = slices.DeleteFunc(problemtest.Find(o, "access-lost"),
			func(p api.Problem) bool { return !strings.Contains(p.Text, text) })
		if len(found) != want {
			Pause(t, time.Second/2)
			return fmt.Errorf("%d of %d problems: %s", len(found), want, out)
		}
		return nil
	})
	return found
}

// TestRuntimes_Revocation adds the losses that take minutes.
func TestRevocation_EndsEachWayToReceive(t *testing.T) {
	t.Parallel()
	c := startRevocation(t)
	c.addRevoked(t)
	service := Service{Namespace: "shop", Group: "g", Name: "mail"}
	publisher := Connect(t, c.Nodes[2].GRPCAddr(), WithLogin(c.leavers["user remove mail"].token))
	publisher.Register(t, service, Instance("10.0.0.7", 80, Fields{"clusterName": "east"})).OK(t)
	c.revoke(t)
	c.revokeAllSessions(t)
	c.check(t)

	command := strings.Split(c.awaitLost(t, "10.0.0.7:80 is still registered", 1)[0].Remedy, "`")[1]
	c.run(t, strings.TrimPrefix(command, "rollcall"))
	c.run(t, "user enable cart")
	c.awaitLost(t, "", len(c.leavers)-1)
	require.Empty(t, Connect(t, c.Nodes[2].GRPCAddr(), WithLogin(c.witnesses[0].token)).List(t, service, "", false).Hosts)
	c.leavers["user disable cart"].await(t, len(c.rounds)-1,
		bySubscription, byFuzzyWatch, byListener, byLongPoll, byUDP, byListStream)
}
