package ai

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

const public = naming.DefaultNamespace

// store is a persistent store in which a test can interrupt a write.
type store struct {
	*storetest.Fake
	partitioned atomic.Bool

	mu     sync.Mutex
	writes int // until interrupt runs
	stop   func() error
}

// interrupt runs a function before a write, counted from 0. Its error fails that write.
func (s *store) interrupt(write int, stop func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes = write
	s.stop = stop
}

func (s *store) due() func() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes--
	if s.writes != -1 {
		return nil
	}
	return s.stop
}

func (s *store) Update(ctx context.Context, u consistency.Update) error {
	if stop := s.due(); stop != nil {
		if err := stop(); err != nil {
			return err
		}
	}
	return s.Fake.Update(ctx, u)
}

func (s *store) WaitConsistent(ctx context.Context) error {
	if s.partitioned.Load() {
		return consistency.ErrNoLeader
	}
	return s.Fake.WaitConsistent(ctx)
}

// services is a registry with ephemeral instances only.
type services struct {
	Registry
	instances map[naming.ServiceKey][]*naming.Registration
}

func (s services) Service(svc naming.ServiceKey) (naming.Service, bool) {
	return naming.Service{Key: svc, Instances: s.instances[svc]}, true
}

func (s services) List(svc naming.ServiceKey, f naming.Filter, _ time.Duration) (*naming.ServiceInfo, error) {
	return f.View(&naming.Service{Key: svc, Instances: s.instances[svc]}), nil
}

// cluster has two nodes with the same records.
type cluster struct {
	a, b     *Catalog
	store    *store
	router   *consistency.Router
	guard    *access.Guard
	services services
	admin    Caller
}

func bubble(t *testing.T, run func(t *testing.T, c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		log := problem.NewReporter(nil)
		c := &cluster{store: &store{Fake: storetest.NewFake()}}
		c.services.instances = make(map[naming.ServiceKey][]*naming.Registration)
		c.router = consistency.NewRouter(storetest.NewFake(), c.store)
		c.guard = access.New(access.Config{TokenTTL: time.Hour}, c.router, peernet.New("", log), log, nil)
		node := func() *Catalog {
			configs := appconfig.New(c.router, c.guard, appconfig.DefaultLimits(), log, nil)
			catalog := New(configs, c.services)
			c.router.Listen(configs.Changed)
			c.router.Listen(catalog.Changed)
			runtest.Start(t, configs.Run)
			return catalog
		}
		c.a = node()
		c.b = node()
		c.admin = c.caller(t, "team", "*:*:*")
		c.publish(t, naming.ServiceKey{Namespace: public, Group: "g", Name: "first"}, "makes the data key")
		synctest.Wait()
		run(t, c)
	})
}

// caller returns an application with a token, which may read and write one resource.
func (c *cluster) caller(t *testing.T, name, resource string) (who Caller) {
	t.Helper()
	require.NoError(t, c.guard.AddRule(t.Context(), c.router.Direct(), name, resource, "rw"))
	require.NoError(t, c.guard.AddUser(t.Context(), name, "a long password", name))
	request := access.Request{
		Permission: access.Open, Anytime: true,
		Credentials: access.Credentials{Username: name, Password: "a long password", From: "127.0.0.1:1"},
		Describe:    func() access.Description { return access.Description{} },
	}
	err := access.NewGate(c.guard, nil, 0).Serve(t.Context(), request, func(_ context.Context, p *access.Pass[int]) error {
		p.Caller() // checks the login now, so that goroutines can share the pass
		who.Pass = p
		return nil
	})
	require.NoError(t, err)
	return who
}

func (c *cluster) publish(t *testing.T, k naming.ServiceKey, content string) {
	t.Helper()
	_, err := c.b.configs.Set(t.Context(), k, appconfig.Config{Content: content}, appconfig.Write{})
	require.NoError(t, err)
}

func object(t *testing.T, format string, args ...any) Object {
	t.Helper()
	o, err := ParseObject("test", fmt.Appendf(nil, format, args...))
	require.NoError(t, err)
	return o
}

// release returns a version whose description, tool and resource all have one word.
func release(t *testing.T, name, version, word string) ServerWrite {
	t.Helper()
	return ServerWrite{
		Ref: ServerRef{Namespace: public},
		Description: object(t, `{"name":%q,"protocol":"mcp-sse","description":%q,"versionDetail":{"version":%q}}`,
			name, word, version),
		Tools:     object(t, `{"tools":[{"name":%q}]}`, word),
		Resources: object(t, `{"resources":[{"name":%q}]}`, word),
	}
}

func (c *cluster) write(t *testing.T, w ServerWrite) string {
	t.Helper()
	id, err := c.a.WriteServer(t.Context(), c.admin, w)
	require.NoError(t, err)
	return id
}

// words returns the words of each listed version of the server weather. All must be readable.
func (c *cluster) words(t *testing.T) map[string][]string {
	t.Helper()
	entries, err := c.b.Servers(t.Context(), c.admin, Query{Name: "weather"})
	require.NoError(t, err)
	require.LessOrEqual(t, len(entries), 1)
	out := make(map[string][]string)
	for _, e := range entries {
		for _, v := range e.Versions {
			ref := ServerRef{Namespace: public, Name: e.Name, Version: v.Text("version")}
			detail, err := c.b.ServerDetail(t.Context(), c.admin, ref)
			require.NoError(t, err)
			out[ref.Version] = []string{detail.Text("description")}
			for _, item := range append(
				detail.Object("toolSpec").Objects("tools"), detail.Object("resourceSpec").Objects("resources")...) {
				out[ref.Version] = append(out[ref.Version], item.Text("name"))
			}
		}
	}
	return out
}

func thrice(word string) []string { return []string{word, word, word} }

func requireReason(t *testing.T, want Reason, err error) {
	t.Helper()
	e, ok := errors.AsType[*Error](err)
	require.True(t, ok, "%v", err)
	require.Equal(t, want, e.Reason, e.Text)
}

func card(t *testing.T, name, version string) AgentWrite {
	t.Helper()
	const format = `{"name":%q,"version":%q,"url":"http://127.0.0.1:1",` +
		`"preferredTransport":"JSONRPC","protocolVersion":"0.3"}`
	return AgentWrite{Namespace: public, Card: object(t, format, name, version), Source: FromService}
}
