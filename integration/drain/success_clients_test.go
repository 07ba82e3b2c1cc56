package drain

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	. "rollcall/integration"
)

// The times of the Java SDK 1.x.
const (
	sdkQueryInterval = 10 * time.Second
	sdkPollTime      = 30 * time.Second
	sdkPollPenalty   = 2 * time.Second // after a failed long poll, at most
)

// How long a node certainly remembers a client.
const (
	connectionLease = 24 * time.Hour // longer than the test
	// lostLease follows a query, the answer to a long poll, and the end of a connection that the client has not closed.
	lostLease = gracePeriod - 10*time.Second
)

// witness is a client of one service or configuration. It behaves like an SDK, and records what it holds
// and when a node certainly knew it.
type witness struct {
	kind, ip, subject string
	nodes             []*Node

	mu      sync.Mutex
	state   testimony
	thawed  chan struct{} // nil unless it is frozen
	refTime int64         // of the list that it holds
}

// testimony is the state of a witness at one moment.
type testimony struct {
	held   []int // the ports of the instances in traffic, or the version of the content
	since  time.Time
	node   *Node
	visits []visit
	log    []string
}

// visit is a time in which a node knows a client, unless the node fails.
type visit struct {
	node     *Node
	asked    time.Time // when the client sent the request whose answer began it
	from, to time.Time
	timedOut bool // the client has given up a call
}

func (w *witness) testify() testimony {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.state
	s.visits = slices.Clone(s.visits)
	return s
}

func (w *witness) noteLocked(format string, args ...any) {
	const kept = 12
	line := time.Now().Format(claimClock) + " " + fmt.Sprintf(format, args...)
	w.state.log = append(slices.Clone(w.state.log[max(0, len(w.state.log)-kept):]), line)
}

// connected records that a node has answered a request, and knows the client for the time of a lease.
func (w *witness) connected(node *Node, asked time.Time, lease time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s, now := &w.state, time.Now()
	s.node, s.visits = node, append(s.visits, visit{node: node, asked: asked, from: now, to: now.Add(lease)})
	w.noteLocked("is at %s", node.Name)
}

// disconnected ends all visits after a time, which is 0 if the client itself is about to close its connection.
func (w *witness) disconnected(node *Node, cause error, after time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	end := time.Now().Add(after)
	for k := range w.state.visits {
		if v := &w.state.visits[k]; v.to.After(end) {
			v.to = end
			v.timedOut = status.Code(cause) == codes.DeadlineExceeded
		}
	}
	w.noteLocked("left %s: %v", node.Name, cause)
}

// freeze stops the client like SIGSTOP: its sockets stay open, and it stores and answers nothing.
func (w *witness) freeze() (thaw func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.thawed = make(chan struct{})
	w.noteLocked("is frozen")
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		close(w.thawed)
		w.thawed = nil
		w.noteLocked("is thawed")
	}
}

// sleep waits for d, and then while the client is frozen. It returns false when ctx has ended.
func (w *witness) sleep(ctx context.Context, d time.Duration) bool {
	sleepUnlessDone(ctx, d)
	w.mu.Lock()
	thawed := w.thawed
	w.mu.Unlock()
	if thawed != nil {
		select {
		case <-thawed:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

func sleepUnlessDone(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// store replaces what the client holds. Like the SDKs it ignores a list that is older than its own.
// It is slow, which exposes a node that takes its own answer for a confirmation.
func (w *witness) store(ctx context.Context, held []int, refTime int64) {
	w.sleep(ctx, rand.N(300*time.Millisecond))
	w.mu.Lock()
	defer w.mu.Unlock()
	if refTime < w.refTime {
		w.noteLocked("ignores a list that is %d ms older than its own", w.refTime-refTime)
		return
	}
	w.refTime = refTime
	if !slices.Equal(held, w.state.held) {
		w.state.held, w.state.since = held, time.Now()
		w.noteLocked("stores %d values, beginning with %v", len(held), held[:min(len(held), 3)])
	}
}

// witnessedList has the fields of a list that decide about traffic.
type witnessedList struct {
	LastRefTime int64
	Hosts       []struct {
		Port             int
		Weight           float64
		Healthy, Enabled bool
	}
}

func (w *witness) storeList(ctx context.Context, list witnessedList) {
	var ports []int
	for _, h := range list.Hosts {
		if h.Healthy && h.Enabled && h.Weight > 0 {
			ports = append(ports, h.Port)
		}
	}
	slices.Sort(ports)
	w.store(ctx, ports, list.LastRefTime)
}

func (w *witness) storeContent(ctx context.Context, content string) error {
	var version int
	if _, err := fmt.Sscanf(content, "version: %d", &version); err != nil {
		return fmt.Errorf("content %q: %w", content, err)
	}
	w.store(ctx, []int{version}, 0)
	return nil
}

func (w *witness) checksum() string {
	held := w.testify().held
	if held == nil {
		return ""
	}
	return VersionedChecksum(held[0])
}

func (w *witness) other(node *Node) *Node {
	return w.nodes[(slices.Index(w.nodes, node)+1+rand.IntN(len(w.nodes)-1))%len(w.nodes)]
}

// subscribeOverGRPC is a subscriber of 2.x.
func (w *witness) subscribeOverGRPC(ctx context.Context, node *Node) {
	type answer struct {
		ErrorCode   int
		ServiceInfo *witnessedList
	}
	subscribe := func(c *Conn, node *Node) error {
		var a answer
		asked := time.Now()
		err := c.Ask("SubscribeServiceRequest",
			Service{Name: w.subject}.Fields().With(Fields{"clusters": "", "subscribe": true}), &a)
		if err != nil {
			return err
		}
		if a.ServiceInfo == nil {
			return fmt.Errorf("subscribe: error code %d", a.ErrorCode)
		}
		w.connected(node, asked, connectionLease)
		w.storeList(ctx, *a.ServiceInfo)
		return nil
	}
	w.stayConnected(ctx, node, subscribe, func(c *Conn, _ *Node, m Message) error {
		var a answer
		if err := json.Unmarshal(m.Body, &a); err != nil || a.ServiceInfo == nil {
			return err
		}
		w.storeList(ctx, *a.ServiceInfo)
		return c.Respond(m, Fields{"resultCode": 200, "success": true})
	})
}

// listenOverGRPC is a listener of 2.x. It acknowledges a notification, which has no content, before it reads.
func (w *witness) listenOverGRPC(ctx context.Context, node *Node) {
	name := Fields{"tenant": "", "group": "DEFAULT_GROUP", "dataId": w.subject}
	listen := func(c *Conn, node *Node) error {
		for w.sleep(ctx, 0) {
			var a struct {
				ErrorCode      int
				ChangedConfigs []Fields
				Content        string
			}
			asked := time.Now()
			request := Fields{"listen": true, "configListenContexts": []Fields{name.With(Fields{"md5": w.checksum()})}}
			if err := c.Ask("ConfigBatchListenRequest", request, &a); err != nil {
				return err
			}
			if a.ErrorCode != 0 {
				return fmt.Errorf("listen: error code %d", a.ErrorCode)
			}
			w.connected(node, asked, connectionLease)
			if len(a.ChangedConfigs) == 0 {
				break
			}
			if err := c.Ask("ConfigQueryRequest", name, &a); err != nil {
				return err
			}
			if err := w.storeContent(ctx, a.Content); err != nil {
				return err
			}
		}
		return nil
	}
	w.stayConnected(ctx, node, listen, func(c *Conn, node *Node, m Message) error {
		if m.Type != "ConfigChangeNotifyRequest" {
			return nil
		}
		if err := c.TrySend("ConfigChangeNotifyResponse", Fields{"requestId": m.RequestID, "resultCode": 200}); err != nil {
			return err
		}
		return listen(c, node)
	})
}

// stayConnected keeps a gRPC connection, and moves to another node after any error.
func (w *witness) stayConnected(ctx context.Context, node *Node, setUp func(*Conn, *Node) error, handle func(*Conn, *Node, Message) error) {
	for delay := time.Duration(0); w.sleep(ctx, delay); node, delay = w.other(node), rand.N(SDKRedo) {
		c, err := TryConnect(node.GRPCAddr(), Silent(), WithClientIP(w.ip), WithCallTime(SDKCall))
		if err != nil {
			continue
		}
		var watcher sync.WaitGroup
		watcher.Go(func() { // also while the client is frozen
			<-c.Ended()
			w.disconnected(node, c.StreamErr(), lostLease)
		})
		err = setUp(c, node)
		for err == nil && ctx.Err() == nil {
			err = w.serve(ctx, c, func(m Message) error { return handle(c, node, m) })
		}
		w.disconnected(node, err, 0)
		c.Close()
		watcher.Wait()
	}
}

// serve handles the next messages of a connection, or checks its health if there are none.
func (w *witness) serve(ctx context.Context, c *Conn, handle func(Message) error) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.Ended():
		return io.EOF
	case <-time.After(SDKIdle):
		w.sleep(ctx, 0)
		_, err := c.TryCall("HealthCheckRequest", Fields{"module": "internal"})
		return err
	case <-c.Arrived:
	}
	for w.sleep(ctx, 0) {
		m, ok := c.TryNext(0)
		var err error
		switch {
		case !ok:
			return nil
		case m.Type == "ConnectResetRequest":
			err = fmt.Errorf("asked to move: %s", m.Body)
		case m.Type == "ClientDetectionRequest":
			err = c.Respond(m, Fields{"resultCode": 200, "success": true})
		default:
			err = handle(m)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// subscribeOverUDP is a subscriber of 1.x, which sends each query to any node.
func (w *witness) subscribeOverUDP(ctx context.Context, node *Node, socket *net.UDPConn) {
	var receiver sync.WaitGroup
	receiver.Go(func() { w.receive(ctx, socket) })
	port := strconv.Itoa(socket.LocalAddr().(*net.UDPAddr).Port)
	query := Params{"serviceName": w.subject, "clientIP": w.ip, "udpPort": port}
	for delay := time.Duration(0); w.sleep(ctx, delay); node = w.nodes[rand.IntN(len(w.nodes))] {
		var list witnessedList
		asked := time.Now()
		body, err := w.request(ctx, SDKCall, http.MethodGet, node, V1List, query)
		if err != nil || json.Unmarshal([]byte(body), &list) != nil {
			delay = 50 * time.Millisecond
			continue
		}
		w.connected(node, asked, lostLease-time.Since(asked))
		w.storeList(ctx, list)
		delay = sdkQueryInterval
	}
	_ = socket.Close()
	receiver.Wait()
}

func (w *witness) receive(ctx context.Context, socket *net.UDPConn) {
	buf := make([]byte, 64<<10)
	for {
		size, from, err := socket.ReadFromUDP(buf)
		if err != nil {
			return
		}
		text := buf[:size]
		if reader, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
			text, _ = io.ReadAll(reader)
		}
		var push struct {
			Data        string
			LastRefTime int64
		}
		var list witnessedList
		if json.Unmarshal(text, &push) == nil && json.Unmarshal([]byte(push.Data), &list) == nil {
			w.storeList(ctx, list)
			_, _ = socket.WriteToUDP(fmt.Appendf(nil, `{"type":"push-ack","lastRefTime":"%d","data":""}`, push.LastRefTime), from)
		}
	}
}

// longPoll is a listener of 1.x, which stays at a node until a request fails.
func (w *witness) longPoll(ctx context.Context, node *Node) {
	for delay := time.Duration(0); w.sleep(ctx, delay); {
		poll := Params{"Listening-Configs": w.subject + "\x02DEFAULT_GROUP\x02" + w.checksum() + "\x01"}
		asked := time.Now()
		changed, err := w.request(ctx, sdkPollTime*3/2, http.MethodPost, node, "/nacos/v1/cs/configs/listener", poll)
		if err == nil && strings.TrimSpace(changed) != "" {
			w.connected(node, asked, lostLease)
			w.sleep(ctx, 0)
			var content string
			name := Params{"dataId": w.subject, "group": "DEFAULT_GROUP"}
			if content, err = w.request(ctx, SDKCall, http.MethodGet, node, "/nacos/v1/cs/configs", name); err == nil {
				err = w.storeContent(ctx, content)
			}
		}
		delay = 0
		if err != nil {
			w.disconnected(node, err, 0)
			node, delay = w.other(node), rand.N(sdkPollPenalty)
		}
	}
}

// request makes an HTTP request from the client's own address, and returns the body of a 200.
func (w *witness) request(ctx context.Context, timeout time.Duration, method string, node *Node, path string, p Params) (string, error) {
	url := "http://" + node.Addr() + path
	form := p.Encode()
	if method == http.MethodGet {
		url, form = url+"?"+form, ""
	}
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(form))
	if err != nil {
		return "", err
	}
	req.Header.Set("User-Agent", PushAgent)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Long-Pulling-Timeout", strconv.FormatInt(sdkPollTime.Milliseconds(), 10))
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(w.ip)}}
	web := http.Client{Timeout: timeout, Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	resp, err := web.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, body)
	}
	return string(body), err
}
