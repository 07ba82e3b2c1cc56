package fleet

import (
	"errors"
	"fmt"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// writer changes the list and the configurations of a fleet, with requests that Nacos accepts too.
type writer struct {
	service string
	dataIDs []string
	node    *integration.Node
	conn    *integration.Conn
	round   int // the number of changes
	drains  int
	list    claim   // the state of the list, and since when
	configs []claim // the same for each configuration
}

func newWriter() *writer {
	w := &writer{service: fmt.Sprint("fleet-", time.Now().UnixMicro()), configs: make([]claim, 10)}
	for k := range w.configs {
		w.dataIDs = append(w.dataIDs, fmt.Sprint(w.service, "-", k))
	}
	return w
}

// connect returns a connection that is never rebalanced, and delays no wait.
func connect(t *testing.T, n *integration.Node) *integration.Conn {
	t.Helper()
	conn := integration.Connect(t, n.GRPCAddr(), integration.WithSetup(integration.Fields{"clientVersion": "fleet"}))
	conn.Subscribe(t, integration.Service{Name: "other"}, "")
	go func() { // Nacos closes an idle connection
		for ; conn.Alive(); <-time.After(seconds(5)) {
			_, _ = conn.TryCall("HealthCheckRequest", integration.Fields{})
		}
	}()
	return conn
}

// use makes the next changes through a node.
func (w *writer) use(t *testing.T, n *integration.Node) {
	t.Helper()
	if w.conn != nil {
		_ = w.register() // or the markers would get the grace period of a node that stops now
		w.conn.Close()
	}
	w.node, w.conn = n, connect(t, n)
}

// drainedIP has the marker that is drained. At one address, the two markers would count as one process.
const drainedIP = "127.0.0.2"

// markers returns the writer's two ports. One changes with each round, and the other after it was drained.
func (w *writer) markers() []int { return []int{firstMarker + w.round, 2*firstMarker + w.drains} }

// tryChange replaces an instance, and publishes all configurations at once.
func (w *writer) tryChange() error {
	w.round++
	errs := make([]error, len(w.dataIDs))
	var all sync.WaitGroup
	for k := range w.dataIDs {
		all.Go(func() { errs[k] = w.publish(k) })
	}
	err := w.register(w.markers()...)
	all.Wait()
	return errors.Join(append(errs, err)...)
}

// register replaces the writer's instances.
func (w *writer) register(ports ...int) error {
	instances := []any{}
	for _, port := range ports {
		ip := "127.0.0.1"
		if port >= 2*firstMarker {
			ip = drainedIP
		}
		instances = append(instances, integration.Instance(ip, port))
	}
	reply, err := w.conn.TryCall("BatchInstanceRequest", integration.Fields{
		"namespace": "public", "groupName": "DEFAULT_GROUP", "serviceName": w.service, "type": "batchRegisterInstance",
		"instances": instances,
	})
	if err == nil && reply.ErrorCode != 0 {
		return fmt.Errorf("register: %s", reply.Body)
	}
	w.list = fromNow(listKey, ports)
	return err
}

func (w *writer) publish(k int) error {
	form := url.Values{"dataId": {w.dataIDs[k]}, "group": {"DEFAULT_GROUP"}, "content": {fmt.Sprint(w.round)}}
	response, err := w.node.TryRaw("POST", "/nacos/v1/cs/configs", "", form.Encode())
	if err == nil && response.Body != "true" {
		return fmt.Errorf("publish: %s", response.Body)
	}
	w.configs[k] = fromNow(w.dataIDs[k], w.round)
	return err
}

func fromNow(key string, state any) claim {
	return claim{period: period{from: time.Now()}, key: key, state: fmt.Sprint(state)}
}

// change repeats tryChange until it succeeds, which may need an election.
func (w *writer) change(t *testing.T) {
	t.Helper()
	var err error
	await(time.Minute, func() bool {
		err = w.tryChange()
		return err == nil
	})
	require.NoError(t, err)
}

// changeDuring makes changes while action runs. The pauses grow, because a change costs a fleet a second of CPU time.
func (w *writer) changeDuring(action func()) {
	done := make(chan struct{})
	var changes sync.WaitGroup
	defer changes.Wait()
	defer close(done)
	changes.Go(func() {
		for pause := seconds(3); ; pause *= 2 {
			_ = w.tryChange() // the cluster may have no leader
			select {
			case <-done:
				return
			case <-time.After(pause):
			}
		}
	})
	action()
}

// await reports whether a condition becomes true within a time.
func await(limit time.Duration, condition func() bool) bool {
	for deadline := time.Now().Add(limit); !condition(); <-time.After(250 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
