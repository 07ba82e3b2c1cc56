//go:build linux

package monitor

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	. "rollcall/integration"
)

// webhookReceiver keeps the requests that it has confirmed.
type webhookReceiver struct {
	mu     sync.Mutex
	ids    []string            // in the order of their first arrival
	bodies map[string][]string // by ID
}

// startWebhookReceiver listens on a host, and writes the file for a webhook of a type to path. A request for which fail
// returns true is not confirmed.
func startWebhookReceiver(t *testing.T, host, kind, path string, fail func(http.ResponseWriter, *http.Request) bool) *webhookReceiver {
	t.Helper()
	r := &webhookReceiver{bodies: make(map[string][]string)}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		if err != nil || fail != nil && fail(w, request) {
			return
		}
		id := request.Header.Get("Webhook-Id")
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.bodies[id] == nil {
			r.ids = append(r.ids, id)
		}
		r.bodies[id] = append(r.bodies[id], string(body))
		_, _ = io.WriteString(w, "ok")
	}))
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", host+":0")
	require.NoError(t, err)
	require.NoError(t, server.Listener.Close())
	server.Listener = listener
	server.Start()
	t.Cleanup(server.Close)

	dir := t.TempDir()
	settings := fmt.Sprintf("team:\n  type: %s\n  url-file: %s/url\n", kind, dir)
	if kind == "standard" {
		settings += "  secret-file: " + dir + "/secret\n"
	}
	require.NoError(t, os.WriteFile(dir+"/url", []byte(server.URL+"/URLTOKEN"), 0o600))
	require.NoError(t, os.WriteFile(dir+"/secret", []byte("whsec_"+strings.Repeat("AAAA", 8)), 0o600))
	require.NoError(t, os.WriteFile(path, []byte(settings), 0o600))
	return r
}

// await returns a field of each confirmed request, once the last of them has a text.
func (r *webhookReceiver) await(t *testing.T, timeout time.Duration, field, last string) (values []string) {
	t.Helper()
	Eventually(t, timeout, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		values = nil
		for _, id := range r.ids {
			for _, body := range slices.Compact(slices.Clone(r.bodies[id])) {
				values = append(values, gjson.Get(body, field).String())
			}
		}
		if len(values) == 0 || !strings.Contains(values[len(values)-1], last) {
			return fmt.Errorf("%q has not arrived after %q", last, values[max(len(values)-5, 0):])
		}
		return nil
	})
	return values
}

// awaitBookmark returns when the webhook reads the audit, so that later changes are sent.
func (r *webhookReceiver) awaitBookmark(t *testing.T, n *Node) {
	t.Helper()
	Eventually(t, Secs(60), func() error {
		n.Do(t, http.MethodPost, "/nacos/v1/cs/configs",
			Params{"dataId": "first", "group": ConfigGroup, "content": time.Now().String()})
		Pause(t, Secs(0.5))
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.ids) == 0 {
			return io.EOF
		}
		return nil
	})
}

// failRandomly hangs, resets or refuses one in twenty requests.
func failRandomly(w http.ResponseWriter, r *http.Request) bool {
	switch rand.IntN(200) {
	case 0:
		<-r.Context().Done()
	case 1, 2, 3, 4:
		panic(http.ErrAbortHandler)
	case 5, 6, 7, 8, 9:
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		return false
	}
	return true
}

func TestWebhook_GetsEachEntryInOrder_WhileLeadersFail(t *testing.T) {
	Long(t)
	t.Parallel()
	network, file := StartNetwork(t), filepath.Join(t.TempDir(), "webhooks.yaml")
	receiver := startWebhookReceiver(t, network.Address(TestHost), "standard", file, failRandomly)
	c := StartCluster(t, 3, network.On(), WithArgs("--webhooks-file", file))
	receiver.awaitBookmark(t, c.AwaitLeader(t))
	const rounds, changes = 10, 100
	for round := range rounds {
		leader := c.AwaitLeader(t)
		followers := c.Followers(t)
		publish := func(from, to int) {
			for n := from; n < to; n++ {
				Eventually(t, Secs(60), func() error {
					params := Params{"dataId": fmt.Sprint(round*changes + n), "group": ConfigGroup, "content": "CONTENT"}
					if r := followers[n%2].Do(t, http.MethodPost, "/nacos/v1/cs/configs", params); r.Status != http.StatusOK {
						return fmt.Errorf("%s", r.Body)
					}
					return nil
				})
				Pause(t, Secs(0.05))
			}
		}
		publish(0, changes/2)
		repair := func() { network.Heal(t) }
		switch round % 3 {
		case 0:
			leader.Kill(t)
			repair = func() { leader.Restart(t) }
		case 1:
			leader.Pause(t)
			repair = func() { leader.Resume(t) }
		default:
			network.Isolate(t, leader, followers...)
		}
		publish(changes/2, changes)
		repair()
		followers[0].RequireTool(t, "status", "--wait")
	}

	// A repeat with another body would be a further value.
	values := receiver.await(t, 15*time.Minute, "data.dataId", fmt.Sprint(rounds*changes-1))
	require.Len(t, values, len(receiver.ids))
	audited := strings.Fields(c.AwaitLeader(t).RequireTool(t, "audit", "--kind", "configuration", "--jq",
		`.. | .id? | strings`))
	slices.Reverse(audited)
	require.Equal(t, audited[slices.Index(audited, receiver.ids[0]):], receiver.ids)
	require.GreaterOrEqual(t, len(receiver.ids), rounds*changes)
	for _, n := range c.Nodes {
		require.NotContains(t, n.Logs(), "URLTOKEN")
	}
}

func TestWebhook_ARestoreIsOneGap_AndSendsNothingFromTheBackup(t *testing.T) {
	t.Parallel()
	other, backup := StartNode(t), filepath.Join(t.TempDir(), "backup")
	PublishConfig(t, other, "from-the-backup", "CONTENT")
	other.RequireTool(t, "snapshot", "save", backup)

	file := filepath.Join(t.TempDir(), "webhooks.yaml")
	receiver := startWebhookReceiver(t, "127.0.0.1", "standard", file, nil)
	n := StartNode(t, WithArgs("--webhooks-file", file))
	receiver.awaitBookmark(t, n)
	PublishConfig(t, n, "before", "CONTENT")
	before := len(receiver.await(t, Secs(30), "data.text", "published before"))
	require.NotContains(t, n.RequireTool(t, "snapshot", "restore", backup, "--without-sealed", "--yes"), "webhooks")
	PublishConfig(t, n, "after", "CONTENT")
	texts := receiver.await(t, Secs(30), "data.text", "published after")[before:]
	require.Len(t, texts, 2)
	require.Contains(t, texts[0], "because a backup was restored")

	n.RequireTool(t, "appconfig", "set", "after", file, "--group", ConfigGroup, "--note", strings.Repeat("&", 250))
	receiver.await(t, Secs(30), "data.text", "version 2: &&&")
	require.Regexp(t, `confirmed\n$`, n.RequireTool(t, "webhook", "test", "team"))
	shown := n.RequireTool(t, "webhook", "list", "-o", "json") + n.Logs() +
		strings.Join(receiver.await(t, Secs(30), "@this", "test"), "")
	require.NotRegexp(t, "URLTOKEN|CONTENT|whsec_", shown)
	require.NotContains(t, n.RequireTool(t, "audit"), "webhooks", "neither a bookmark nor a test has an entry")
}

func TestWebhook_TellsTheIncidentOfTheDemoInFourMessages(t *testing.T) {
	Long(t)
	t.Parallel()
	d := StartDemo(t)
	incident := d.Suggestions[3]
	program := strings.Fields(incident[2])[0]
	receiver := startWebhookReceiver(t, "127.0.0.1", "slack", filepath.Join(filepath.Dir(program), "webhooks.yaml"), nil)
	Pause(t, Secs(15)) // the nodes read the file every ten seconds

	d.RequirePaste(t, incident[0])
	receiver.await(t, Secs(120), "text", "fix: to undo version 2")
	d.RequirePaste(t, incident[2])
	receiver.await(t, Secs(240), "text", "is over")
	Pause(t, Secs(30))
	texts := receiver.await(t, 0, "text", "is over")
	t.Log(strings.Join(texts, "\n\n"))
	require.LessOrEqual(t, len(texts), 4)
	require.Regexp(t, `(?s)published demo-orders.yaml, version 2.*orders: 3 callers have had no instance.*\nchanged before: demo-orders.yaml, version 2`+
		`.*rolled back demo-orders.yaml to version 1.*a problem is over after .* It was: orders`, strings.Join(texts, "\n"))
}
