package recipients

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/monitor/history"
)

const age = time.Minute // of the publication

type option func(*client)

func closed(ago time.Duration) option { return func(c *client) { c.Closed = ago } }
func opened(ago time.Duration) option { return func(c *client) { c.Opened = ago } }
func app(name string) option          { return func(c *client) { c.App = name } }
func late(c *client)                  { c.Opened = age / 2 }
func vanished(c *client)              { c.Vanished = true }
func overHTTP(c *client)              { c.HTTP, c.Opened = true, 0 }
func reads(c *client)                 { c.Got = []history.Version{{Number: 8}} }
func behindNAT(c *client)             { c.Instances[0].Key.IP = "127.0.0.9" }

func connection(options ...option) *client {
	c := &client{Address: "127.0.0.1", App: "unknown", Opened: time.Hour}
	for _, o := range options {
		o(c)
	}
	return c
}

func readerWith(options ...option) *client { return connection(append(options, reads)...) }

func publisher(service string, port int, options ...option) *client {
	registers := func(c *client) {
		c.Instances = []Instance{{naming.ServiceKey{Name: service}, naming.InstanceKey{IP: "127.0.0.1", Port: port}}}
	}
	return connection(append([]option{registers}, options...)...)
}

func TestMatch_TiesAReaderOnlyToItsOwnProcess(t *testing.T) {
	t.Parallel()
	const s, unsure, address, own = time.Second, history.Unsure, history.ByAddress, history.ByConnection
	type ports = map[int]history.Evidence
	for name, c := range map[string]struct {
		clients []*client
		partial bool
		want    ports
	}{
		"one connection":               {clients: []*client{publisher("a", 1, reads), publisher("b", 2)}, want: ports{1: own}},
		"alone on its host":            {clients: []*client{publisher("a", 1, behindNAT), readerWith()}, want: ports{1: address}},
		"a node is missing":            {clients: []*client{publisher("a", 1), readerWith()}, partial: true, want: ports{1: unsure}},
		"two applications":             {clients: []*client{publisher("a", 1), publisher("b", 2), readerWith()}, want: ports{1: unsure, 2: unsure}},
		"another name":                 {clients: []*client{publisher("a", 1, app("a")), readerWith(app("b"))}, want: ports{}},
		"told apart by name":           {clients: []*client{publisher("a", 1, app("a")), publisher("b", 2, app("b")), readerWith(app("b"))}, want: ports{2: address}},
		"all replicas":                 {clients: []*client{publisher("a", 1), publisher("a", 2), readerWith(), readerWith()}, want: ports{1: address, 2: address}},
		"one of two replicas":          {clients: []*client{publisher("a", 1), publisher("a", 2), readerWith()}, want: ports{1: unsure, 2: unsure}},
		"reconnected":                  {clients: []*client{publisher("a", 1, closed(s)), publisher("a", 1, late), readerWith()}, want: ports{1: address}},
		"gone before":                  {clients: []*client{publisher("a", 1), publisher("b", 2, closed(2*age)), readerWith()}, want: ports{1: address}},
		"not registered yet":           {clients: []*client{publisher("a", 1), readerWith(late)}, want: ports{}},
		"started later":                {clients: []*client{publisher("a", 1), publisher("b", 2, late), readerWith(late)}, want: ports{2: address}},
		"still starting":               {clients: []*client{publisher("a", 1, opened(s)), readerWith(opened(2 * s))}, want: ports{1: unsure}},
		"a neighbor started before it": {clients: []*client{publisher("a", 1, opened(50*s)), readerWith(late)}, want: ports{1: unsure}},
		"never registered":             {clients: []*client{publisher("a", 1), readerWith(closed(s))}, want: ports{}},
		"ended apart":                  {clients: []*client{publisher("a", 1, closed(4*s)), readerWith(closed(s))}, want: ports{}},
		"ended together": {
			clients: []*client{publisher("a", 1, closed(2*s)), publisher("b", 2), readerWith(closed(s))},
			want:    ports{1: history.ByEnd},
		},
		"ended at once, and a node has answered late": {
			clients: []*client{publisher("a", 1, closed(age+s/10)), readerWith(closed(age + s/10))},
			want:    ports{1: history.ByEnd},
		},
		"outlived by the reader": {clients: []*client{publisher("a", 1, closed(startup), vanished), readerWith()}, want: ports{1: refuted}},
		"outlived in a crash loop": {
			clients: []*client{publisher("a", 1, closed(startup), vanished), publisher("a", 1, opened(s)), readerWith()},
			want:    ports{1: refuted},
		},
		"exits in order": {clients: []*client{publisher("a", 1, closed(startup)), readerWith()}, want: ports{1: address}},
		"two applications ended together": {
			clients: []*client{publisher("a", 1, closed(s)), publisher("b", 2, closed(s)), readerWith(closed(s))},
			want:    ports{1: unsure, 2: unsure},
		},
		"two of three replicas ended": {
			clients: []*client{
				publisher("a", 1, closed(s)), publisher("a", 2, closed(s)), publisher("a", 3),
				readerWith(closed(s)), readerWith(closed(s)), readerWith(),
			},
			want: ports{1: history.ByEnd, 2: history.ByEnd, 3: address},
		},
		"HTTP":                   {clients: []*client{publisher("a", 1, overHTTP), readerWith(overHTTP)}, want: ports{1: address}},
		"HTTP through a gateway": {clients: []*client{publisher("a", 1, behindNAT), readerWith(overHTTP)}, want: ports{}},
	} {
		got := make(ports)
		for p, how := range hostsOf(c.clients)["127.0.0.1"].match(history.Version{Number: 8}, age, !c.partial) {
			got[p.Instances[0].Key.Port] = max(got[p.Instances[0].Key.Port], how)
		}
		require.Equal(t, c.want, got, name)
	}
}
