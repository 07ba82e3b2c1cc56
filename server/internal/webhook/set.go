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
	"rollcall/internal/socket"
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

	ctx  context.Context // ends with Close
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu      sync.Mutex
	configs []Config
	running map[string]*run // by name; nil before Start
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
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.askDigests = fanout.Register(nodes, "webhooks", s.localDigests)
	s.askTest = fanout.Register(nodes, "webhooks.test", s.testHere)
	return s, nil
}

// Start starts the goroutines.
func (s *Set) Start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running = make(map[string]*run)
	s.applyLocked()
	s.wg.Go(s.compareNodes)
	return nil
}

// Close ends the requests in progress, and returns when the goroutines have ended.
func (s *Set) Close() error {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.wg.Wait()
	if t, ok := s.transport.(*http.Transport); ok {
		t.CloseIdleConnections()
	}
	return nil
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
	defer s.mu.Unlock()
	s.configs = configs
	if s.running != nil && s.ctx.Err() == nil {
		s.applyLocked()
	}
	return nil
}

// applyLocked replaces the senders whose webhooks have changed. A sender begins when its predecessor has ended.
func (s *Set) applyLocked() {
	before := maps.Clone(s.running)
	for _, c := range s.configs {
		previous := before[c.name]
		if previous != nil && previous.digest == c.digest() {
			delete(before, c.name)
			continue
		}
		ctx, stop := context.WithCancel(s.ctx)
		r := &run{c.digest(), stop, make(chan struct{})}
		s.running[c.name] = r
		s.log.Info("webhook started", "webhook", c.name, "type", c.kind, "host", c.url.Host)
		s.wg.Go(func() {
			defer close(r.doneCh)
			if previous != nil {
				<-previous.doneCh
			}
			(&sender{Set: s, Config: c}).run(ctx)
		})
	}
	for name, r := range before {
		r.stop()
		if s.running[name] == r {
			delete(s.running, name)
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
