package client

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client/internal/work"
	"rollcall/naming"
)

// refreshes counts the lists that a cache asks for.
type refreshes struct{ atomic.Int32 }

func (r *refreshes) refresh(naming.ServiceKey) { r.Add(1) }

func (*refreshes) sendReport(*entry) {}

func TestEntry_GracePeriodAfterReconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEntry(func(c *Config) { c.GracePeriod = time.Second })
		asked := new(refreshes)
		e.cache.redo = asked
		shown := func() []int { return ports(e.shown.Load().service.Instances) }
		e.push(list(1, 1, 2, 3), 1)
		e.push(list(2, 1, 2), 1)
		require.Equal(t, []int{1, 2}, shown(), "without a reconnect removals take effect at once")
		e.push(list(1), 2)
		require.Equal(t, []int{1, 2}, shown())
		e.push(list(2, 2, 4), 2)
		require.Equal(t, []int{1, 2, 4}, shown(), "additions take effect at once")
		time.Sleep(900 * time.Millisecond)
		e.push(list(3, 4), 2)
		require.Equal(t, []int{1, 2, 4}, shown())
		time.Sleep(101 * time.Millisecond)
		require.Equal(t, []int{1, 2, 4}, shown(), "a push may be lost")
		require.EqualValues(t, 1, asked.Load())
		e.answer(list(3, 4), 2, e.revision)
		require.Equal(t, []int{4}, shown(), "the grace period is over")
		e.push(list(4), 2)
		require.Empty(t, shown())

		// The server does not answer at the end of the grace period, but the next one does.
		e.push(list(1, 5), 3)
		e.push(list(1), 4)
		time.Sleep(1001 * time.Millisecond)
		require.EqualValues(t, 2, asked.Load())
		e.push(list(1), 5)
		require.Equal(t, []int{5}, shown(), "another grace period")
		e.push(list(2, 5), 5)
		time.Sleep(1001 * time.Millisecond)
		require.Equal(t, []int{5}, shown())
		require.EqualValues(t, 2, asked.Load(), "nothing is missing")
		e.push(list(3), 5)
		require.Empty(t, shown())

		e.push(list(1, 6), 6)
		e.push(list(1), 7) // with a grace period at the end
		e.cache.close()
	})
}

func TestEntry_GracePeriodForUnseenOnly(t *testing.T) {
	e := newEntry(func(c *Config) { c.GracePeriod = time.Hour })
	defer e.cache.close()
	e.cache.graceForUnseenOnly = true
	for n, step := range []struct {
		session       uint64
		listed, shown []int
	}{
		{1, []int{1, 2, 3, 4}, []int{1, 2, 3, 4}},
		{2, []int{1}, []int{1, 2, 3, 4}},
		{2, []int{2, 3, 5}, []int{2, 3, 4, 5}}, // 1 was in the first list
		{2, []int{3}, []int{3, 4}},             // 2 had returned, and 5 was new
		{3, nil, []int{3, 4}},                  // the next reconnect protects 3 again
	} {
		e.push(list(int64(n), step.listed...), step.session)
		require.Equal(t, step.shown, ports(e.shown.Load().service.Instances), "step %d", n)
	}
}

func TestPattern_GracePeriodAfterReconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := DefaultConfig()
		cfg.GracePeriod = time.Second
		p := newPattern(naming.ServiceKey{Namespace: "public", Group: "*", Name: "*"}, cfg, work.NewQueue())
		keys := func(names ...string) (out []naming.ServiceKey) {
			for _, n := range names {
				out = append(out, naming.ServiceKey{Namespace: "public", Group: "g", Name: n})
			}
			return out
		}
		shown := func() []naming.ServiceKey { list, _ := p.list(); return list }
		p.begin(1)
		p.update(1, keys("a", "b", "c"), nil, false)
		_, ready := p.list()
		require.False(t, ready)
		p.update(1, nil, keys("c"), true)
		_, ready = p.list()
		require.True(t, ready)
		require.Equal(t, keys("a", "b"), shown())
		p.begin(2)
		p.update(1, keys("z"), nil, false) // of the connection before
		p.update(2, keys("d"), keys("a", "b", "y"), false)
		require.Equal(t, keys("a", "b", "d"), shown())
		sent, _ := p.received()
		require.Equal(t, []string{"public@@g@@d"}, sent, "the request has the services that the server knows")
		p.update(2, keys("b"), nil, false)
		time.Sleep(time.Second + time.Millisecond)
		require.Equal(t, keys("b", "d"), shown())
		p.close()
	})
}

// loginServer answers every request with a new token.
type loginServer struct{ logins int }

func (s *loginServer) RoundTrip(*http.Request) (*http.Response, error) {
	s.logins++
	body := fmt.Sprintf(`{"accessToken":"t%d","tokenTtl":100}`, s.logins)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestAuth_RenewsTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := new(loginServer)
		c := &Client{cfg: DefaultConfig(), http: &http.Client{Transport: s}}
		c.cfg.Username, c.cfg.Password = "ops", "secret"
		a := newAuth(c)
		require.NoError(t, a.renewIfDue(t.Context(), server{}))
		require.NoError(t, a.renewIfDue(t.Context(), server{}))
		require.Equal(t, "t1", a.current())
		refusal := &ServerError{Code: codeForbidden}
		require.False(t, a.renewed(t.Context(), server{}, a.current(), refusal), "the last login is recent")
		time.Sleep(loginInterval)
		require.False(t, a.renewed(t.Context(), server{}, a.current(), &ServerError{Code: 400}))
		require.True(t, a.renewed(t.Context(), server{}, a.current(), refusal))
		require.Equal(t, "t2", a.current())
		time.Sleep(91 * time.Second)
		require.NoError(t, a.renewIfDue(t.Context(), server{}))
		require.Equal(t, "t3", a.current(), "the old one expires soon")
	})
}
