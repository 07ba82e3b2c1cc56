package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/consistency/storetest"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/overview"
)

const (
	hookURL        = "https://chat.test/robot/URLTOKEN?access_token=URLTOKEN"
	standardSecret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"
)

// fixture is a cluster whose nodes share the store, and a receiver that enforces the protocol of its type.
type fixture struct {
	t       *testing.T
	kind    string
	dir     string
	records *storetest.Fake
	sets    map[string]*Set
	status  map[string]problemtest.Status

	mu       sync.Mutex
	nodes    map[string]*fanout.Nodes
	leader   string
	term     uint64
	entries  audit.View
	version  uint64
	listing  overview.Listing
	service  history.State
	respond  http.HandlerFunc // in place of the receiver; nil: none
	attempts []time.Time
	received []string // the texts of a chat, or the bodies
}

// withCluster runs a test with the nodes n1, which leads, and n2. settings are further lines of their webhook.
func withCluster(t *testing.T, kind, settings string, test func(t *testing.T, f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{
			t: t, kind: kind, dir: t.TempDir(), records: storetest.NewFake(), leader: "n1", term: 1, service: history.State{InTraffic: 4},
			sets: make(map[string]*Set), status: make(map[string]problemtest.Status), nodes: make(map[string]*fanout.Nodes),
		}
		settings += "\n  url-file: " + f.write("url", hookURL)
		if secret := map[string]string{standard: standardSecret, "dingtalk": "SECtest", "feishu": "SECtest"}[kind]; secret != "" {
			settings += "\n  secret-file: " + f.write("secret", secret)
		}
		for _, name := range []string{"n1", "n2"} {
			f.start(name, f.write(name+".yaml", "team:\n  type: "+kind+"\n  "+settings))
		}
		pass(2 * time.Second)
		test(t, f)
	})
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (f *fixture) write(name, content string) string {
	path := filepath.Join(f.dir, name)
	require.NoError(f.t, os.WriteFile(path, []byte(content+"\n"), 0o600))
	return path
}

func (f *fixture) with(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

func (f *fixture) start(name, file string) {
	log, status := problemtest.Part()
	nodes := fanout.New(name, peers{f, name})
	set, err := New(file, Sources{
		Cluster: "production", Records: f.records, Transport: f,
		Leads: func() (term uint64) {
			f.with(func() { term = map[string]uint64{f.leader: f.term}[name] })
			return term
		},
		Audit: func() (v audit.View) {
			f.with(func() { v = slices.Clone(f.entries) })
			return v
		},
		Problems: func() (l overview.Listing) {
			f.with(func() { l = overview.Listing{Problems: slices.Clone(f.listing.Problems), Silent: f.listing.Silent} })
			l.Service = func(naming.ServiceKey) (s history.State) {
				f.with(func() { s = f.service })
				return s
			}
			l.Time = time.Now().Truncate(10 * time.Second)
			return l
		},
	}, nodes, log)
	require.NoError(f.t, err)
	f.with(func() { f.sets[name], f.status[name], f.nodes[name] = set, status, nodes })
	runtest.Start(f.t, set.Run)
}

type peers struct {
	*fixture
	self string
}

func (p peers) Names() (names []string) {
	p.with(func() { names = slices.Sorted(maps.Keys(p.nodes)) })
	return slices.DeleteFunc(names, func(name string) bool { return name == p.self })
}

func (p peers) Ask(ctx context.Context, peer, name string, question []byte) ([]byte, error) {
	var nodes *fanout.Nodes
	p.with(func() { nodes = p.nodes[peer] })
	return nodes.Answer(ctx, name, question)
}

// elect begins a new term, in which n2 leads.
func (f *fixture) elect() { f.with(func() { f.leader, f.term = "n2", f.term+1 }) }

// add adds an entry to the audit, at the present unless it has a time.
func (f *fixture) add(l *raftstore.AuditLine) {
	f.with(func() {
		f.version++
		if l.User, l.Version = cmp.Or(l.GetUser(), "dev"), f.version; l.GetTimeMs() == 0 {
			l.TimeMs = uint64(time.Now().UnixMilli())
		}
		at := len(f.entries)
		for at > 0 && f.entries[at-1].GetTimeMs() > l.GetTimeMs() {
			at--
		}
		if f.entries = slices.Insert(f.entries, at, l); len(f.entries) > raftstore.AuditLines {
			f.entries = f.entries[1:]
		}
	})
}

// publication returns the entry for a name such as public/DEFAULT_GROUP/a.
func publication(name, note string) *raftstore.AuditLine {
	after := fmt.Sprintf(`{"md5":"CHECKSUM","version":2,"note":%q}`, note)
	return &raftstore.AuditLine{Collection: appconfig.Collection, Name: name, Action: "changed", After: []byte(after)}
}

func (f *fixture) publish(dataID string) { f.add(publication("public/DEFAULT_GROUP/"+dataID, "")) }

// take returns what the receiver has got since the last call.
func (f *fixture) take() (received []string) {
	f.with(func() { received, f.received = f.received, nil })
	return received
}

// summary returns the types and subjects of the standard requests since the last call.
func (f *fixture) summary() (out []string) {
	for _, body := range f.take() {
		r := gjson.GetMany(body, "type", "data.dataId", "data.service", "data.reason")
		out = append(out, strings.Join(strings.Fields(fmt.Sprint(r[0], " ", r[1], r[2], " ", r[3])), " "))
	}
	return out
}

// refuse makes the receiver respond with a status and a body, or with 0 work again.
func (f *fixture) refuse(status int, body string, header ...string) {
	f.with(func() {
		if f.respond = nil; status != 0 {
			f.respond = func(w http.ResponseWriter, _ *http.Request) {
				for pair := range slices.Chunk(header, 2) {
					w.Header().Set(pair[0], pair[1])
				}
				w.WriteHeader(status)
				_, _ = io.WriteString(w, body)
			}
		}
	})
}

// RoundTrip implements http.RoundTripper.
func (f *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	var respond http.HandlerFunc
	f.with(func() { respond, f.attempts = f.respond, append(f.attempts, time.Now()) })
	if respond == nil {
		respond = f.receive
	}
	w := httptest.NewRecorder()
	respond(w, r)
	return w.Result(), r.Context().Err()
}

func (f *fixture) receive(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	text, confirmation, fault := f.decode(r, body)
	f.with(func() {
		inMinute := len(slices.DeleteFunc(slices.Clone(f.attempts), func(at time.Time) bool { return time.Since(at) >= time.Minute }))
		if f.kind != standard && (inMinute > 20 || len(text) > 2048 || !strings.HasPrefix(text, "Rollcall")) {
			fault = fmt.Errorf("%d messages in a minute, and this one is %q", inMinute, text)
		}
		f.received = append(f.received, text)
	})
	if err := errors.Join(err, fault); err != nil || strings.Contains(string(body), "CHECKSUM") || r.URL.Query().Get("access_token") != "URLTOKEN" {
		f.t.Errorf("%v: %s", err, body)
	}
	_, _ = io.WriteString(w, confirmation)
}

// decode returns the text of a request, and the body that confirms it.
func (f *fixture) decode(r *http.Request, body []byte) (text, confirmation string, err error) {
	get := func(path string) string { return gjson.GetBytes(body, path).String() }
	expect := func(got, want string) {
		if got != want {
			err = fmt.Errorf("%q should be %q", got, want)
		}
	}
	switch f.kind {
	case "slack":
		expect(get("mrkdwn"), "false")
		return get("text"), "ok", err
	case "dingtalk":
		expect(r.URL.Query().Get("sign"), sign("SECtest", strconv.FormatInt(time.Now().UnixMilli(), 10)+"\nSECtest"))
		fallthrough
	case "wecom":
		expect(get("msgtype"), "text")
		return get("text.content"), `{"errcode":0,"errmsg":"ok"}`, err
	case "feishu":
		expect(get("msg_type")+get("sign"), "text"+sign(strconv.FormatInt(time.Now().Unix(), 10)+"\nSECtest", ""))
		return get("content.text"), `{"code":0}`, err
	case "teams":
		expect(get("attachments.0.contentType"), "application/vnd.microsoft.card.adaptive")
		expect(gjson.GetBytes(body, "attachments.0.contentUrl").Raw, "null")
		var lines []string
		for _, line := range gjson.GetBytes(body, `attachments.0.content.body.#(type=="RichTextBlock")#.inlines.0.text`).Array() {
			lines = append(lines, line.String())
		}
		for _, block := range gjson.GetBytes(body, `attachments.0.content.body.#(type=="TextBlock")#.text`).Array() {
			_, target, _ := strings.Cut(block.String(), "](")
			lines = append(lines, strings.TrimSuffix(target, ")"))
		}
		return strings.Join(lines, "\n"), "", err
	}
	verifier, err := standardwebhooks.NewWebhook(standardSecret)
	if err != nil {
		return "", "", err
	}
	return string(body), "", verifier.Verify(body, r.Header)
}
