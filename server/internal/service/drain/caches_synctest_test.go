package drain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
)

// caches returns what a new wait says about the caches of callers.
func (d *duo) caches() (count int, left time.Duration) {
	d.t.Helper()
	m := new(machine)
	h, err := New(m, m, m, d.n1.Waiter).Await(d.t.Context(), new(Wait), db(), api.HoldersQuery{Address: "::1"},
		naming.AllVisible(), Limits{})
	require.NoError(d.t, err)
	return h.Caching, time.Duration(h.CachingMs) * time.Millisecond
}

const java = "Nacos-Java-Client:v2.5.1"

func TestCaches_OneThatCannotBeRuledOutIsAssumed(t *testing.T) {
	dubbo := map[string]string{"dubbo.metadata.revision": "1"}
	both := map[string]string{"dubbo.metadata.revision": "1", "preserved.register.source": "SPRING_CLOUD"}
	for name, c := range map[string]struct {
		client   push.Client
		provider map[string]string
		want     time.Duration
	}{
		"Java":                       {push.Client{Agent: java}, nil, 40 * time.Second},
		"Go":                         {push.Client{Agent: "Nacos-Go-Client:v2.3.0"}, nil, time.Second},
		"link":                       {push.Client{App: copies.App}, dubbo, 40 * time.Second},
		"Dubbo application":          {push.Client{Agent: java}, dubbo, 15 * time.Second},
		"provider of Spring as well": {push.Client{Agent: java}, both, 40 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				d.n2.publishers = []naming.Published{
					{Client: "provider", Instance: &naming.Registration{Metadata: naming.MetadataOf(c.provider)}},
				}
				s := d.n2.engine.NewSubscriber(c.client, d.n2.engine.GRPC(), func() {})
				s.Subscribe(db(), naming.Filter{})
				d.confirm(s)
				_, left := d.caches()
				require.Equal(t, c.want, left)
			})
		})
	}
}

func TestCaches_TimeRunsFromTheAcknowledgementOfTheNewList(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		s := d.n2.engine.NewSubscriber(push.Client{Agent: java}, d.n2.engine.GRPC(), func() {})
		s.Subscribe(db(), naming.Filter{})
		d.n1.listed.Store(true)
		d.confirm(s)
		d.n1.listed.Store(false)
		time.Sleep(time.Minute)
		for _, want := range []time.Duration{40 * time.Second, 20 * time.Second, 0, 0} {
			d.confirm(s) // a query for the same list renews nothing
			count, left := d.caches()
			require.Equal(t, want, left)
			require.Equal(t, want > 0, count == 1)
			time.Sleep(20 * time.Second)
		}
	})
}

func TestCaches_APollingClientCountsUntilItHasAskedAgain(t *testing.T) {
	withDuo(t, func(t *testing.T, d *duo) {
		poll := func() {
			d.n2.engine.Polled(push.Client{IP: "10.0.0.9"}, api.TransportHTTP, &naming.ServiceInfo{Key: db(), CacheMs: 10000})
		}
		poll()
		time.Sleep(2 * time.Second)
		d.n2.changedAt = time.Now()
		_, left := d.caches()
		require.Equal(t, 10*time.Second+inFlight, left)
		for range 3 {
			time.Sleep(8 * time.Second)
			poll()
		}
		_, left = d.caches()
		require.Zero(t, left, "later queries are no reason to wait")
	})
}

func TestAwait_WaitsForTheCachesWithinItsLimits(t *testing.T) {
	for name, c := range map[string]struct {
		limits     Limits
		took, left time.Duration
	}{
		"added":         {Limits{Timeout: 10 * time.Second, PlusCaches: true}, 40 * time.Second, 0},
		"explicit wait": {Limits{Timeout: 10 * time.Second}, 10 * time.Second, 30 * time.Second},
		"settle":        {Limits{Timeout: time.Second, Settle: new(3 * time.Second), PlusCaches: true}, 3 * time.Second, 0},
		"no settle":     {Limits{Timeout: time.Minute, Settle: new(time.Duration)}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withDuo(t, func(t *testing.T, d *duo) {
				s := d.n2.engine.NewSubscriber(push.Client{Agent: java}, d.n2.engine.GRPC(), func() {})
				s.Subscribe(db(), naming.Filter{})
				d.confirm(s)
				m := new(machine)
				began := time.Now()
				h, err := New(m, m, m, d.n1.Waiter).Await(t.Context(), new(Wait), db(), api.HoldersQuery{Address: "::1"},
					naming.AllVisible(), c.limits)
				require.NoError(t, err)
				require.Equal(t, c.took, time.Since(began))
				require.Equal(t, c.left.Milliseconds(), h.CachingMs)
				require.Equal(t, c.left == 0, h.Complete)
				require.Equal(t, c.left > 0, h.Has("stop.spring-cache"))
			})
		})
	}
}
