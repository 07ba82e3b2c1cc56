package linkconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/internal/ai/layout"
	"rollcall/internal/problem"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// Config is the configuration of the tasks of a link.
type Config struct {
	// Connect returns a client of each side, with its credentials, at a node that answers. It is called again after a failure.
	Connect func(context.Context) ([2]*admin.Client, error)
	// Servers are the valid addresses of the other side.
	Servers []string
	// Here has the addresses of this side, for errors.
	Here string
	// Follow copies the configurations of people from there to here.
	Follow bool
	// OneWay writes nothing there.
	OneWay bool
	// Problems holds the conditions of the link.
	Problems *problem.Table
	// Print prints a line about progress, which is not escaped. Calls can overlap.
	Print func(line string)
}

func (c Config) there() string { return strings.Join(c.Servers, ",") }

// targets returns the sides that may be written.
func (c Config) targets() []link.Side {
	if c.OneWay {
		return []link.Side{link.Here}
	}
	return []link.Side{link.Here, link.There}
}

const longestPause = 8 * time.Second // after a failure

// Task is the [link.Task] for the configurations of one namespace.
type Task struct {
	cfg       Config
	namespace string
	log       *problem.Reporter // for conditions
	opened    chan struct{}     // closed when readers is first set

	// Used by the goroutine for Dubbo only.
	merged map[naming.ServiceKey]merged

	mu          sync.Mutex
	readers     readers
	missing     map[metadata]wait // not yet copied
	dubboErr    error
	followErr   error
	unpublished func(naming.ServiceKey) bool // nil: there was no list
}

// NewTask returns the task of a namespace.
func NewTask(cfg Config, namespace string) *Task {
	t := &Task{
		cfg: cfg, namespace: namespace, opened: make(chan struct{}), dubboErr: link.ErrStarting,
		merged: make(map[naming.ServiceKey]merged), missing: make(map[metadata]wait),
	}
	t.log = cfg.Problems.Reporter(link.Lines(func(line string) { t.note("%s", line) }))
	if cfg.Follow {
		t.followErr = link.ErrStarting
	}
	return t
}

// Run works until ctx ends, and returns nil.
func (t *Task) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	if t.cfg.Follow {
		wg.Go(func() { t.follow(ctx) })
	}
	t.repeat(ctx, "exchange the configurations of Dubbo", &t.dubboErr, t.exchange)
	wg.Wait()
	return nil
}

// Ready returns the error of the last round, or [link.ErrStarting] before the first.
func (t *Task) Ready() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if errors.Is(t.followErr, link.ErrStarting) {
		return cmp.Or(t.dubboErr, t.followErr)
	}
	return cmp.Or(t.followErr, t.dubboErr)
}

// session works with one pair of clients until it fails or ctx ends. It calls done after each round.
type session func(ctx context.Context, admins [2]*admin.Client, done func()) error

// repeat runs sessions until ctx ends, and stores the result of each round in state.
func (t *Task) repeat(ctx context.Context, what string, state *error, run session) {
	set := func(err error) {
		t.mu.Lock()
		defer t.mu.Unlock()
		*state = err
	}
	for delay := time.Second; ctx.Err() == nil; delay = min(2*delay, longestPause) {
		admins, err := t.cfg.Connect(ctx)
		if err == nil {
			err = run(ctx, admins, func() {
				delay = time.Second
				set(nil)
			})
		}
		if err != nil {
			set(fmt.Errorf("%s: %w", what, explain(err)))
		}
		pause.For(ctx, delay)
	}
}

// explain adds the next step to a refusal.
func explain(err error) error {
	if errors.Is(err, admin.ErrNotAllowed) {
		return fmt.Errorf("%w; the users of the link need permission for the configurations at both sides", err)
	}
	return err
}

func (t *Task) note(format string, args ...any) {
	t.cfg.Print(time.Now().Format("15:04:05 ") + t.namespace + ": " + fmt.Sprintf(format, args...))
}

// follow copies the configurations of people until ctx ends.
func (t *Task) follow(ctx context.Context) {
	var i *nacosimport.Importer
	var f *nacosimport.Follower
	what := "follow the configurations from " + t.cfg.there() + " to " + t.cfg.Here
	t.repeat(ctx, what, &t.followErr, func(ctx context.Context, admins [2]*admin.Client, done func()) error {
		if i == nil {
			i = nacosimport.NewImporter(admins[link.There], t.cfg.Servers[0], admins[link.Here], t.namespace, t.note)
			i.Follows, i.Mirrors, i.Skip, i.Log = true, true, quirks.WrittenByDubbo, t.log
			for _, server := range t.cfg.Servers[1:] {
				i.AddAddress(server)
			}
		}
		i.Use(admins[link.There], admins[link.Here])
		if f == nil {
			if err := t.catchUp(ctx, i, admins[link.There]); err != nil {
				return err
			}
			f = i.Follower()
			t.setUnpublished(i)
			done()
		}
		for ctx.Err() == nil {
			if err := f.Round(ctx); err != nil {
				return err
			}
			if err := f.Review(ctx, admins[link.There]); err != nil {
				return err
			}
			t.setUnpublished(i)
			done()
		}
		return nil
	})
}

func (t *Task) setUnpublished(i *nacosimport.Importer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unpublished = i.Source().Unpublished()
}

// Unpublished reports whether a service has the fixed address of an MCP server that Nacos does not publish.
// Before the first list, each may be such a server.
func (t *Task) Unpublished(svc naming.ServiceKey) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unpublished == nil {
		return t.cfg.Follow && svc.Group == layout.ServerEndpoints
	}
	return t.unpublished(svc)
}

// catchUp is the first round of an importer.
func (t *Task) catchUp(ctx context.Context, i *nacosimport.Importer, source *admin.Client) error {
	keys, err := i.Outdated(ctx)
	if err != nil {
		return err
	}
	if err := i.NameReleases(ctx, source, keys); err != nil {
		return err
	}
	if err := i.CopyAll(ctx, keys); err != nil {
		return err
	}
	if r := i.Result(i.Listed); r.All > 0 {
		t.note("following the configurations: %s copied, %s equal already, %s left out",
			link.Number(r.Copied), link.Number(r.Same), link.Number(r.NotCopied))
	}
	return nil
}
