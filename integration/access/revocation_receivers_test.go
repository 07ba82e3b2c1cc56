package access

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The ways to receive data.
const (
	bySubscription = "subscription"
	byFuzzyWatch   = "fuzzy watch"
	byListener     = "listener"
	byLongPoll     = "long poll"
	byUDP          = "UDP push"
	byListStream   = "stream of a service"
	byEventStream  = "stream of events"
)

// maxRounds is the number of rounds whose configurations a receiver listens to.
const maxRounds = 80

// roundName is in each message about a round: it is the name of a service and a configuration, and metadata of orders.
func roundName(n int) string { return fmt.Sprintf("round-%02d", n) }

// receiver receives in all ways with one token. It never presents another, and never calls again over gRPC.
type receiver struct {
	node  *Node
	token string
	got   map[string]*LogBuffer // by the way
	wg    sync.WaitGroup
}

func startReceiver(t *testing.T, node *Node, token string) *receiver {
	t.Helper()
	r := &receiver{node: node, token: token, got: make(map[string]*LogBuffer)}
	for _, way := range []string{
		bySubscription, byFuzzyWatch, byListener, byLongPoll, byUDP, byListStream, byEventStream,
	} {
		r.got[way] = new(LogBuffer)
	}
	t.Cleanup(r.wg.Wait)
	node.AwaitStatus(t, http.StatusOK, Params{"accessToken": token})
	r.overGRPC(t)
	r.overUDP(t)
	for way, topic := range map[string]string{byListStream: "service:orders", byEventStream: "events"} {
		r.repeat(t, time.Second, func() { r.request(t, "GET", "/rollcall/v1/stream", Params{"topics": topic}, r.got[way]) })
		require.Eventually(t, func() bool { return r.got[way].String() != "" }, time.Minute, 10*time.Millisecond)
	}
	r.repeat(t, 0, func() {
		var list strings.Builder
		for n := range maxRounds {
			if !r.has(byLongPoll, n) {
				list.WriteString(roundName(n) + "\x02DEFAULT_GROUP\x02\x01")
			}
		}
		r.request(t, "POST", "/nacos/v1/cs/configs/listener", Params{"Listening-Configs": list.String()}, r.got[byLongPoll])
	})
	return r
}

func (r *receiver) has(way string, round int) bool {
	return strings.Contains(r.got[way].String(), roundName(round))
}

// await waits until a round has arrived in some ways; none: in all.
func (r *receiver) await(t *testing.T, round int, ways ...string) {
	t.Helper()
	Eventually(t, time.Minute, func() error {
		for way := range r.got {
			if (ways == nil || slices.Contains(ways, way)) && !r.has(way, round) {
				return fmt.Errorf("%s at %s lacks round %d: %s", way, r.node.Name, round, r.got[way].Tail())
			}
		}
		return nil
	})
}

func (r *receiver) repeat(t *testing.T, interval time.Duration, step func()) {
	t.Helper()
	r.wg.Go(func() {
		for t.Context().Err() == nil {
			step()
			Pause(t, interval)
		}
	})
}

// request copies the body of a success, and pauses after a failure.
func (r *receiver) request(t *testing.T, method, path string, p Params, to io.Writer) {
	t.Helper()
	q, _ := http.NewRequestWithContext(t.Context(), method, "http://"+r.node.Addr()+path+"?"+p.Encode(), nil)
	q.Header = http.Header{
		"Authorization": {"Bearer " + r.token}, "User-Agent": {PushAgent}, "Long-Pulling-Timeout": {"600000"},
	}
	response, err := http.DefaultClient.Do(q)
	if err == nil {
		defer response.Body.Close()
	}
	if err != nil || response.StatusCode != http.StatusOK {
		Pause(t, time.Second)
		return
	}
	_, _ = io.Copy(to, response.Body) // a stream ends with the test
}

func (r *receiver) overGRPC(t *testing.T) {
	t.Helper()
	c := Connect(t, r.node.GRPCAddr(), WithLogin(r.token))
	c.Subscribe(t, Service{Name: "orders"}, "")
	c.Call(t, "NamingFuzzyWatchRequest", Fields{"groupKeyPattern": "public>>*>>round-*", "watchType": "WATCH"}).OK(t)
	var configs []Fields
	for n := range maxRounds {
		configs = append(configs, Fields{"dataId": roundName(n), "group": "DEFAULT_GROUP", "tenant": "", "md5": ""})
	}
	c.Call(t, "ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": configs}).OK(t)
	ways := map[string]string{"NotifySubscriberRequest": bySubscription, "ConfigChangeNotifyRequest": byListener}
	r.repeat(t, time.Millisecond, func() {
		if m, ok := c.TryNext(200 * time.Millisecond); ok {
			_, _ = r.got[cmp.Or(ways[m.Type], byFuzzyWatch)].Write(m.Body)
		}
	})
}

func (r *receiver) overUDP(t *testing.T) {
	t.Helper()
	u := ListenUDP(t, false)
	query := Params{"serviceName": "orders", "udpPort": u.Port(), "clientIP": "127.0.0.1"}
	r.repeat(t, 5*time.Second, func() { r.request(t, "GET", "/nacos/v1/ns/instance/list", query, io.Discard) })
	buffer := make([]byte, 64<<10)
	r.repeat(t, 0, func() {
		if n, from, err := u.Socket.ReadFrom(buffer); err == nil {
			d := ParseDatagram(t, buffer[:n])
			_, _ = io.WriteString(r.got[byUDP], d.Text)
			_, _ = u.Socket.WriteTo(fmt.Appendf(nil, `{"type":"push-ack","lastRefTime":"%d"}`, d.LastRefTime), from)
		}
	})
}
