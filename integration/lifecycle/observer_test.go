package lifecycle

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/integration"
	"rollcall/internal/system/socket"
)

const (
	callTimeout  = 3 * time.Second // that of the SDKs
	instancePath = "/nacos/v1/ns/instance"

	// Wrong lists are often brief, and follow the end of a fault. So observers poll faster for a while.
	pollInterval     = 250 * time.Millisecond
	fastPollInterval = 40 * time.Millisecond
	fastPollTime     = time.Second
)

// world is what clients, observers and faults share.
type world struct {
	*history
	nodes     []*integration.Node
	http      *http.Client
	fastUntil atomic.Int64 // a moment

	mu    sync.Mutex
	runs  [nodeCount]int // counts the starts of each node
	state [nodeCount]nodeState
}

type nodeState int

const (
	ready nodeState = iota
	down            // or shutting down
	starting
)

func newWorld(nodes []*integration.Node, h *history) *world {
	transport := &http.Transport{DialContext: socket.Dial, MaxIdleConnsPerHost: 16, IdleConnTimeout: 5 * time.Second}
	return &world{history: h, nodes: nodes, http: &http.Client{Transport: transport}}
}

func (w *world) stateOf(node int) (state nodeState, run int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state[node], w.runs[node]
}

func (w *world) setState(node int, state nodeState) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.state[node] = state
	if state == starting {
		w.runs[node]++
	}
}

// markReady ends the outage of a node, unless this run has ended meanwhile.
func (w *world) markReady(node, run int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state[node] == starting && w.runs[node] == run {
		w.state[node] = ready
		w.endFaults(node, kill, stop)
		w.note("", "== %s is ready", nodeName(node))
		w.pollFast()
	}
}

func (w *world) pollFast() { w.fastUntil.Store(int64(w.now() + fastPollTime)) }

// call makes an HTTP request. Any status but 200 is an error. After the timeout it closes the connection.
func (w *world) call(ctx context.Context, node int, method, path string, params url.Values) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	target := "http://" + w.nodes[node].Addr() + path + "?" + params.Encode()
	req, err := http.NewRequestWithContext(ctx, method, target, http.NoBody)
	if err != nil {
		return nil, err
	}
	resp, err := w.http.Transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %d: %.80q", resp.StatusCode, body)
	}
	return body, err
}

// observe polls the lists of one node while it is ready.
func (w *world) observe(ctx context.Context, node int) {
	previous := map[string][]entry{}
	for interval := pollInterval; sleep(ctx, interval); {
		state, run := w.stateOf(node)
		if state == starting && w.nodes[node].Ready() {
			w.markReady(node, run)
			state, run = w.stateOf(node)
		}
		if state == ready {
			w.poll(ctx, node, run, previous)
		}
		interval = pollInterval
		if state == starting || w.now() < moment(w.fastUntil.Load()) {
			interval = fastPollInterval
		}
	}
}

// poll records one list of each service, and notes its differences from the previous one.
func (w *world) poll(ctx context.Context, node, run int, previous map[string][]entry) {
	for _, k := range []kind{overGRPC, overHTTP, persistent} {
		l := list{kind: k, node: node, run: run, sent: w.now(), entries: map[string][]entry{}}
		body, err := w.call(ctx, node, http.MethodGet, instancePath+"/list", url.Values{"serviceName": {string(k)}})
		l.done = w.now()
		// The protection threshold changes only the health of instances, which is not judged.
		var answer struct {
			Hosts []struct {
				IP       string `json:"ip"`
				Metadata entry  `json:"metadata"`
			} `json:"hosts"`
		}
		if state, current := w.stateOf(node); state != ready || current != run {
			return
		}
		if err != nil || json.Unmarshal(body, &answer) != nil {
			continue
		}
		for _, host := range answer.Hosts {
			l.entries[host.IP] = append(l.entries[host.IP], host.Metadata)
		}
		w.addList(l)
		for _, a := range w.addresses {
			if a.kind == k && !slices.Equal(previous[a.ip], l.entries[a.ip]) {
				previous[a.ip] = l.entries[a.ip]
				w.note(a.ip, "    %s lists %v", nodeName(node), l.entries[a.ip])
			}
		}
	}
}
