package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client/internal/work"
	"rollcall/naming"
)

// fakeConn records calls and answers them as a test has set it.
type fakeConn struct {
	connection // the other methods are not called

	mu       sync.Mutex
	calls    []string
	err      error
	blocks   bool // until the end of the call's context
	failures int
}

func (c *fakeConn) do(ctx context.Context, format string, args ...any) error {
	c.mu.Lock()
	c.calls = append(c.calls, fmt.Sprintf(format, args...))
	err, blocks := c.err, c.blocks
	c.mu.Unlock()
	if blocks {
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func (c *fakeConn) register(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	return c.do(ctx, "register %s %d", svc.Name, len(list))
}

func (c *fakeConn) deregister(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	return c.do(ctx, "deregister %s %d", svc.Name, len(list))
}

func (c *fakeConn) subscribe(ctx context.Context, e *entry) error {
	return e.update(1, func() (*Service, error) {
		return &Service{Key: e.key, LastRefTimeMs: 1}, c.do(ctx, "subscribe %s", e.key.Name)
	})
}

func (c *fakeConn) unsubscribe(ctx context.Context, svc naming.ServiceKey) error {
	return c.do(ctx, "unsubscribe %s", svc.Name)
}

func (c *fakeConn) watch(ctx context.Context, p *pattern) error { return c.do(ctx, "watch %s", p) }

func (c *fakeConn) unwatch(ctx context.Context, p *pattern) error { return c.do(ctx, "unwatch %s", p) }

func (c *fakeConn) callFailed(error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failures++
}

// took returns the calls since its last call, sorted.
func (c *fakeConn) took() []string {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	calls := c.calls
	c.calls = nil
	slices.Sort(calls)
	return calls
}

func (c *fakeConn) set(err error, blocks bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err, c.blocks = err, blocks
}

// inBubble runs a test with a redoService that is not connected.
func inBubble(t *testing.T, test func(t *testing.T, r *redoService)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		cfg := DefaultConfig()
		r := newRedoService(cfg, slog.New(slog.DiscardHandler), newCache(cfg, work.NewQueue()), newMetrics())
		r.start()
		test(t, r)
		r.close()
		r.cache.close()
	})
}

func key(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

// put registers n instances in a service.
func (r *redoService) put(ctx context.Context, name string, n int) error {
	return r.register(ctx, key(name), func([]naming.Instance) []naming.Instance {
		list := make([]naming.Instance, n)
		for p := range list {
			list[p] = naming.NewInstance("10.0.0.1", p+1)
		}
		return list
	})
}

func TestRedoService_RepeatsEverythingOnEachConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, r.put(ctx, "a", 1), context.DeadlineExceeded)
		go func() { _ = r.put(t.Context(), "b", 2) }()
		go func() { _, _ = r.acquire(t.Context(), redoKey{kindSubscription, key("c")}) }()
		go func() { _, _ = r.acquire(t.Context(), redoKey{kindWatch, key("*")}) }()
		synctest.Wait()
		want := []string{"register a 1", "register b 2", "subscribe c", "watch public>>g>>*"}
		for range 3 {
			c := new(fakeConn)
			r.connected(c)
			require.Equal(t, want, c.took(), "without a delay")
			time.Sleep(time.Hour / 100)
			require.Empty(t, c.took(), "each call is made once")
			r.disconnected()
		}
		c := new(fakeConn)
		r.connected(c)
		c.took()
		time.Sleep(fullSync)
		require.Equal(t, []string{"watch public>>g>>*"}, c.took(), "periodic full sync")
		require.NoError(t, r.deregisterAll(t.Context()))
		require.Equal(t, []string{"deregister a 1", "deregister b 2"}, c.took())
		registrations, subscriptions, pending := r.counts()
		require.Equal(t, []int{0, 1, 0}, []int{registrations, subscriptions, pending})
	})
}

func TestRedoService_EndsWithTheLastUser(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		c := new(fakeConn)
		r.connected(c)
		for _, k := range []redoKey{{kindSubscription, key("a")}, {kindWatch, key("a")}} {
			one, err := r.acquire(t.Context(), k)
			require.NoError(t, err)
			two, err := r.acquire(t.Context(), k)
			require.NoError(t, err)
			require.Same(t, one, two)
			require.Len(t, c.took(), 1)
			r.release(one)
			require.Empty(t, c.took())
			r.release(two)
			require.Len(t, c.took(), 1)
			require.Empty(t, r.items[k.kind])
		}
		require.Empty(t, r.cache.all())
	})
}

func TestRedoService_FailuresAndRefusals(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		c := &fakeConn{err: errors.New("no answer")}
		r.connected(c)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		err := r.put(ctx, "a", 1)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorContains(t, err, "no answer", "the reason")
		n := len(c.took())
		require.Greater(t, n, 5)
		require.Less(t, n, 25, "pauses grow to two seconds")
		require.Equal(t, n, c.failures)
		c.set(nil, false)
		time.Sleep(2 * time.Second)
		require.Equal(t, []string{"register a 1"}, c.took())

		refusal := &ServerError{Code: 400, Message: "no"}
		c.set(refusal, false)
		require.ErrorIs(t, r.put(t.Context(), "a", 2), error(refusal))
		require.ErrorIs(t, r.put(t.Context(), "b", 1), error(refusal))
		c.took()
		c.set(nil, false)
		r.disconnected()
		r.connected(c)
		require.Equal(t, []string{"register a 1"}, c.took(), "only the accepted registration is repeated")

		// A registration that one server accepted is retried when another one refuses it.
		c.set(refusal, false)
		r.disconnected()
		r.connected(c)
		time.Sleep(time.Minute)
		require.Greater(t, len(c.took()), 20)
		c.set(nil, false)
		time.Sleep(2 * time.Second)
		require.Equal(t, []string{"register a 1"}, c.took())
	})
}

func TestRedoService_CallsWithoutAnAnswer(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		c := new(fakeConn)
		r.connected(c)
		require.NoError(t, r.put(t.Context(), "a", 1))
		c.took()
		c.set(nil, true)
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		go func() { _ = r.put(t.Context(), "a", 0) }()
		require.Equal(t, []string{"deregister a 1"}, c.took())
		r.waitIdle(ctx)
		require.Equal(t, time.Second, time.Since(began), "it waits for the call")
		next := new(fakeConn)
		r.connected(next)
		require.Equal(t, []string{"deregister a 1"}, next.took(), "the next connection completes it")
		r.waitIdle(t.Context())
		time.Sleep(time.Minute)
		require.Empty(t, next.took(), "the late end of the first call has no effect")
		require.Empty(t, r.items[kindRegistration])
	})
}

func TestRedoService_ConcurrentChangesOfOneService(t *testing.T) {
	inBubble(t, func(t *testing.T, r *redoService) {
		c := new(fakeConn)
		errs := make(chan error, 100)
		for n := range 100 {
			go func() {
				errs <- r.register(t.Context(), key("a"), func(list []naming.Instance) []naming.Instance {
					return put(list, naming.NewInstance("10.0.0.1", n))
				})
			}()
		}
		synctest.Wait()
		r.connected(c)
		for range 100 {
			require.NoError(t, <-errs)
		}
		require.Equal(t, []string{"register a 100"}, c.took(), "one call for all")
		require.NoError(t, r.put(t.Context(), "a", 0))
		require.Equal(t, []string{"deregister a 100"}, c.took())
		r.close()
		require.ErrorIs(t, r.put(t.Context(), "a", 1), ErrClosed)
	})
}
