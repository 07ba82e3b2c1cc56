package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"slices"
	"sync"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/system/socket"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/overview"
)

// Records is the persistent store.
type Records interface {
	Record(k consistency.RecordKey) consistency.Record
	Update(ctx context.Context, u consistency.Update) error
}

// Sources are the parts of a node that webhooks read.
type Sources struct {
	Cluster  string // its name
	Records  Records
	Leads    func() (term uint64) // 0: this node is not the leader
	Audit    func() audit.View
	Problems func() overview.Listing

	Transport http.RoundTripper // nil: the network
}

// Set has the webhooks of one node. Safe for concurrent use.
type Set struct {
	file       string
	from       Sources
	log        *problem.Reporter
	transport  http.RoundTripper
	node       string
	askDigests fanout.Question[struct{}, map[string]string]
	askTest    fanout.Question[string, string]
	reloadedCh chan struct{} // of capacity 1

	mu      sync.Mutex
	configs []Config
	tests   map[string]test // the last one of each webhook
}

// run is the goroutine of a sender.
type run struct {
	digest string
	stop   context.CancelFunc
	doneCh chan struct{}
}

// New reads the webhooks of a file, which may be empty. Call it before the node starts.
func New(file string, from Sources, nodes *fanout.Nodes, log *problem.Reporter) (*Set, error) {
	configs, err := ReadFile(file)
	if err != nil {
		return nil, err
	}
	s := &Set{file: file, from: from, configs: configs, tests: make(map[string]test), node: nodes.Self(), log: log.With("component", "webhook")}
	s.transport = cmp.Or[http.RoundTripper](from.Transport, &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: socket.Dial, ForceAttemptHTTP2: true,
		IdleConnTimeout: firstRetry - pollInterval,
	})
	s.reloadedCh = make(chan struct{}, 1)
	s.askDigests = fanout.Register(nodes, "webhooks", s.localDigests)
	s.askTest = fanout.Register(nodes, "webhooks.test", s.testHere)
	return s, nil
}

// Run sends messages until ctx ends, which also ends the requests in progress.
func (s *Set) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { s.compareNodes(ctx) })
	running := make(map[string]*run) // by name
	for ctx.Err() == nil {
		s.replaceSenders(ctx, running, &wg)
		select {
		case <-s.reloadedCh:
		case <-ctx.Done():
		}
	}
	wg.Wait()
	if t, ok := s.transport.(*http.Transport); ok {
		t.CloseIdleConnections()
	}
}

// Reload reads the files again. After an error the previous webhooks keep running.
func (s *Set) Reload() error {
	if info, err := os.Stat(s.file); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
		return nil // it can be read only once
	}
	configs, err := ReadFile(s.file)
	problem.WebhooksUnread.Set(s.log, problem.Named(s.file), err)
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.configs = configs
	s.mu.Unlock()
	select {
	case s.reloadedCh <- struct{}{}:
	default: // Run has yet to read the previous change, and will see both
	}
	return nil
}

// replaceSenders replaces the senders whose webhooks have changed. A sender begins when its predecessor has ended.
func (s *Set) replaceSenders(ctx context.Context, running map[string]*run, wg *sync.WaitGroup) {
	before := maps.Clone(running)
	for _, c := range s.all() {
		previous := before[c.name]
		if previous != nil && previous.digest == c.digest() {
			delete(before, c.name)
			continue
		}
		sending, stop := context.WithCancel(ctx)
		r := &run{c.digest(), stop, make(chan struct{})}
		running[c.name] = r
		s.log.Info("webhook started", "webhook", c.name, "type", c.kind, "host", c.url.Host)
		wg.Go(func() {
			defer close(r.doneCh)
			if previous != nil {
				<-previous.doneCh
			}
			(&sender{Set: s, Config: c}).run(sending)
			if ctx.Err() == nil { // the webhook was changed or removed
				problem.WebhookFailing.Set(s.log, problem.Named(c.name), nil)
				problem.WebhookSelectsNothing.Set(s.log, problem.Named(c.name), nil)
			}
		})
	}
	for name, r := range before {
		r.stop()
		if running[name] == r {
			delete(running, name)
		}
	}
}

func (s *Set) all() []Config {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.configs)
}

// load returns the stored bookmark of a webhook. One that is missing or unreadable starts at the present.
func (s *Set) load(name string) (b bookmark) {
	if json.Unmarshal(s.from.Records.Record(keyOf(name)).Value, &b) != nil {
		return bookmark{}
	}
	return b
}

func (s *Set) standardPayload(c *Config, n notice) *payload {
	n.Data.Cluster = s.from.Cluster
	if c.consoleURL != "" {
		n.Data.URL = c.consoleURL + n.page()
	}
	return &payload{notice: n}
}
