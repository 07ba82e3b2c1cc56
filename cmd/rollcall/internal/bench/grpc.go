package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tidwall/gjson"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"rollcall/internal/text/address"
	"rollcall/internal/wire"
)

const (
	unaryMethod  = "/Request/request"
	streamMethod = "/BiRequestStream/requestBiStream"
	portOffset   = 1000
	setupTime    = 10 * time.Second
)

// conn is one client connection over gRPC.
type conn struct {
	cc       *grpc.ClientConn
	login    []wire.Header // of each request; nil: none
	stream   grpc.ClientStream
	cancel   context.CancelFunc
	received atomic.Int64 // bytes from the network
}

// countingConn counts the bytes that are read.
type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}

// splitToken returns the token and the address in a server's text: [TOKEN@]ADDRESS or https://TOKEN@ADDRESS.
func splitToken(server string) (token, plain string) {
	at := strings.LastIndex(server, "@") // an address has none
	token, plain = server[:max(at, 0)], server[at+1:]
	if rest, ok := strings.CutPrefix(token, "https://"); ok {
		return rest, "https://" + plain
	}
	return token, plain
}

// shown returns servers for results and errors, without their tokens.
func shown(servers ...string) []string {
	out := make([]string, len(servers))
	for n, s := range servers {
		token, plain := splitToken(s)
		if out[n] = plain; token != "" {
			out[n] = "login@" + plain
		}
	}
	return out
}

// dial opens a connection to a port at an offset from the main port.
func dial(server string, offset int) (*conn, error) {
	_, server = splitToken(server)
	at, err := address.Parse(server)
	if err != nil {
		return nil, fmt.Errorf("server is %w", err)
	}
	transport := insecure.NewCredentials()
	if at.Scheme == "https" {
		transport = credentials.NewTLS(nil)
	}
	c := &conn{cancel: func() {}}
	c.cc, err = grpc.NewClient("passthrough:///"+net.JoinHostPort(at.Host, strconv.Itoa(at.Port+offset)),
		grpc.WithTransportCredentials(transport), grpc.WithIdleTimeout(0),
		// Dynamic windows cost a ping for each message, and the generator may share the server's processors.
		grpc.WithStaticStreamWindowSize(1<<20), grpc.WithStaticConnWindowSize(1<<20),
		grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) {
			raw, err := new(net.Dialer).DialContext(ctx, "tcp", to)
			return countingConn{raw, &c.received}, err
		}),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{}), grpc.MaxCallRecvMsgSize(256<<20)))
	return c, err
}

// connect connects as a client of the registry.
func connect(ctx context.Context, server string) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, setupTime)
	defer cancel()
	return connectAs(ctx, server, "naming")
}

// connectAs connects like the SDK of a module: server check, stream, setup.
func connectAs(ctx context.Context, server, module string) (*conn, error) {
	c, err := dial(server, portOffset)
	if err != nil {
		return nil, err
	}
	if token, _ := splitToken(server); token != "" {
		c.login = []wire.Header{{Name: "accessToken", Value: token}}
	}
	if err := c.setUp(ctx, module); err != nil {
		c.close()
		if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
			err = fmt.Errorf("%w; the server is overloaded, or a proxy forwards single gRPC calls instead of TCP: see docs/operate/proxy.md", err)
		}
		return nil, fmt.Errorf("connect to %s: %w", shown(server)[0], err)
	}
	return c, nil
}

func (c *conn) setUp(ctx context.Context, module string) error {
	if _, err := c.call(ctx, payload("ServerCheckRequest", `{"headers":{},"module":"internal"}`)); err != nil {
		return err
	}
	var streamCtx context.Context
	streamCtx, c.cancel = context.WithCancel(context.Background())
	var err error
	if c.stream, err = c.cc.NewStream(streamCtx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, streamMethod); err != nil {
		return err
	}
	setup := `{"headers":{},"clientVersion":"Nacos-Java-Client:v2.2.0",` +
		`"labels":{"source":"sdk","module":"` + module + `","AppName":"bench"},"module":"internal"}`
	if err := c.stream.SendMsg(payload("ConnectionSetupRequest", setup)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, setupTime)
	defer cancel()
	// The server processes the setup asynchronously. Thousands of clients that ask often would slow it down.
	for wait := 5 * time.Millisecond; ; wait *= 2 {
		p, err := c.call(ctx, payload("HealthCheckRequest", `{"headers":{},"module":"internal"}`))
		if err == nil && refusal(p) == nil {
			return nil
		}
		if !pause(ctx, wait) {
			return errors.Join(err, ctx.Err())
		}
	}
}

func (c *conn) close() {
	c.cancel()
	_ = c.cc.Close()
}

func (c *conn) call(ctx context.Context, request *wire.Payload) (*wire.Payload, error) {
	answer := new(wire.Payload)
	if c.login != nil {
		own := *request // others may send the same one
		own.Headers, request = c.login, &own
	}
	return answer, c.cc.Invoke(ctx, unaryMethod, request, answer)
}

// ask makes a call and returns the JSON of its answer, or an error if the server refuses it.
func (c *conn) ask(ctx context.Context, request *wire.Payload) ([]byte, error) {
	answer, err := c.call(ctx, request)
	if err != nil {
		return nil, err
	}
	return answer.JSON(), refusal(answer)
}

// must is ask without the answer.
func (c *conn) must(ctx context.Context, request *wire.Payload) error {
	_, err := c.ask(ctx, request)
	return err
}

// await repeats a call until its answer contains a text.
func (c *conn) await(ctx context.Context, request *wire.Payload, text string) error {
	ctx, cancel := context.WithTimeout(ctx, pushTime)
	defer cancel()
	for {
		answer, err := c.ask(ctx, request)
		if err == nil && bytes.Contains(answer, []byte(text)) {
			return nil
		}
		if !pause(ctx, 5*time.Millisecond) {
			return errors.Join(err, ctx.Err())
		}
	}
}

// listen acknowledges the messages of the server until the stream ends, and passes each push to
// pushed.
func (c *conn) listen(pushed func(body []byte)) {
	for {
		p := new(wire.Payload)
		if err := c.stream.RecvMsg(p); err != nil {
			return
		}
		if p.Type == wire.TypeNotifySubscriber || p.Type == wire.TypeConfigNotify {
			pushed(p.JSON())
		}
		// Decoding whole pushes would take longer than the server needs to send them.
		if id := gjson.GetBytes(p.JSON(), "requestId").Str; id != "" {
			typ := strings.TrimSuffix(p.Type, "Request") + "Response"
			_ = c.stream.SendMsg(payload(typ, `{"resultCode":200,"errorCode":0,"success":true,"requestId":"`+id+`"}`))
		}
	}
}

func payload(typ, body string) *wire.Payload {
	return &wire.Payload{Type: typ, ClientIP: "127.0.0.1", Body: [][]byte{[]byte(body)}}
}

// refusal returns the error in an answer, nil if it is a success.
func refusal(p *wire.Payload) error {
	if gjson.GetBytes(p.JSON(), "resultCode").Num == 200 { // decoding all of it would take longer than the server does
		return nil
	}
	var answer struct {
		ResultCode int    `json:"resultCode"`
		ErrorCode  int    `json:"errorCode"`
		Message    string `json:"message"`
	}
	if err := json.Unmarshal(p.JSON(), &answer); err != nil {
		return fmt.Errorf("answer %.100q: %w", p.JSON(), err)
	}
	if answer.ErrorCode == http.StatusForbidden {
		answer.Message += " (give a token with the permission as TOKEN@ADDRESS)"
	}
	return fmt.Errorf("%s: result %d, error %d: %s", p.Type, answer.ResultCode, answer.ErrorCode, answer.Message)
}

// connectAll opens connections, distributed over the servers, 32 at a time.
func connectAll(ctx context.Context, servers []string, n int) ([]*conn, error) {
	return connectEach(ctx, servers, n, func(int, *conn) {})
}

// connectEach is like connectAll, and passes on each connection at once: a server closes those that
// do not listen while thousands of others connect.
func connectEach(ctx context.Context, servers []string, n int, connected func(k int, c *conn)) ([]*conn, error) {
	conns := make([]*conn, n)
	errs := make([]error, n)
	slots := make(chan struct{}, 32)
	var wg sync.WaitGroup
	for k := range n {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			if conns[k], errs[k] = connect(ctx, servers[k%len(servers)]); errs[k] == nil {
				connected(k, conns[k])
			}
		})
	}
	wg.Wait()
	failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(failed) > 0 {
		closeAll(conns)
		return nil, fmt.Errorf("%d of %d connections failed, one of them: %w", len(failed), n, failed[0])
	}
	return conns, nil
}

func closeAll(conns []*conn) {
	for _, c := range conns {
		if c != nil {
			c.close()
		}
	}
}

// maxWeight is the highest weight that servers accept.
const maxWeight = 10_000

// weightOf returns the weight by which subscribers recognize a version of an instance. They cannot
// rely on the metadata, because r-nacos 0.8.5 keeps that of the first registration.
func weightOf(version int) int { return 1 + version%maxWeight }

// instanceJSON returns an instance in the format of the Java SDK. Its address belongs to nobody: servers
// may probe it.
func instanceJSON(n, version int) string {
	return describedInstance(n, version, fmt.Sprintf(`{"v":"%d"}`, version))
}

func describedInstance(n, version int, metadata string) string {
	const format = `{"ip":"198.%d.%d.%d","port":8080,"weight":%d.0,"healthy":true,"enabled":true,"ephemeral":true,` +
		`"clusterName":"DEFAULT","metadata":%s}`
	return fmt.Sprintf(format, 18+n>>16&1, n>>8&255, n&255, weightOf(version), metadata)
}

func instanceRequest(typ, service string, n, version int) *wire.Payload {
	return payload("InstanceRequest", fmt.Sprintf(
		`{"headers":{},"namespace":"public","serviceName":%q,"groupName":"DEFAULT_GROUP","type":%q,"instance":%s,"module":"naming"}`,
		service, typ, instanceJSON(n, version)))
}

func persistentRequest(service string, n, version int) *wire.Payload {
	return payload("PersistentInstanceRequest", fmt.Sprintf(
		`{"headers":{},"namespace":"public","serviceName":%q,"groupName":"DEFAULT_GROUP","type":"registerInstance","instance":%s,"module":"naming"}`,
		service, instanceJSON(n, version)))
}

// batchRequest registers n instances, numbered from first.
func batchRequest(service string, first, n, version int) *wire.Payload {
	return batchOf(service, n, func(k int) string { return instanceJSON(first+k, version) })
}

func batchOf(service string, n int, instance func(k int) string) *wire.Payload {
	b := fmt.Appendf(nil, `{"headers":{},"namespace":"public","serviceName":%q,"groupName":"DEFAULT_GROUP","type":"batchRegisterInstance","instances":[`, service)
	for k := range n {
		if k > 0 {
			b = append(b, ',')
		}
		b = append(b, instance(k)...)
	}
	return payload("BatchInstanceRequest", string(b)+`],"module":"naming"}`)
}

func subscribeRequest(service string, on bool) *wire.Payload {
	return payload("SubscribeServiceRequest", fmt.Sprintf(
		`{"headers":{},"namespace":"public","serviceName":%q,"groupName":"DEFAULT_GROUP","subscribe":%t,"clusters":"","module":"naming"}`, service, on))
}

// grpcLoad returns a load of calls over gRPC. next returns a function for each connection that
// creates its calls by number.
func grpcLoad(ctx context.Context, cfg Config, next func(c int) func(n int) *wire.Payload) (*load, error) {
	conns, err := connectAll(ctx, cfg.Servers, cfg.Connections)
	if err != nil {
		return nil, err
	}
	l := &load{kind: bareGRPC, conns: conns}
	for k, c := range conns {
		requests := next(k)
		var mu sync.Mutex
		n := 0
		for range cfg.Workers {
			l.add(func(ctx context.Context) error {
				mu.Lock()
				request := requests(n)
				n++
				mu.Unlock()
				return c.must(ctx, request)
			})
		}
	}
	if l.answer, err = conns[0].ask(ctx, next(0)(0)); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}
