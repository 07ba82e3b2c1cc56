package grpcapi

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
	"unique"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/watch"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/request/agent"
	"rollcall/server/internal/request/panics"
)

// conn is one connection of a client.
type conn struct {
	server    *Server
	raw       net.Conn
	id        string
	from      string     // address of the client, host:port
	via       access.Via // how from is known
	opened    time.Time
	active    atomic.Int64  // last message of the client, in nanoseconds since the server's start
	changed   atomic.Int64  // its last registration, subscription or listen request, in the same unit
	streaming atomic.Bool   // while a stream is open
	checks    atomic.Int32  // server checks
	called    atomic.Bool   // after another call beside a stream
	tested    atomic.Bool   // after the setup of a client with [agent.SDK.Tested]
	postponed atomic.Bool   // see postponeChangesLocked
	ready     chan struct{} // closed after the setup
	stranger  stranger
	line      admission.Line
	writes    writeOrder
	grants

	wasReset, wasBroken atomic.Bool // the transport has failed with a reset, or otherwise

	begunWrites atomic.Uint32 // see [receiver.reserve]

	question atomic.Pointer[question] // see [Server.Ask]

	restoreReset sync.Once   // see resetAfterRestore
	hadRefusal   atomic.Bool // of a registration

	queuesSwitches atomic.Bool // see [agent.QueuesSwitches]
	returned       atomic.Bool // see noteReturn

	inspect    sync.Once // sets showsProxy; see [conn.proxied]
	showsProxy bool

	readmitted bool // it was accepted during a shutdown, and counts as asked to move

	encrypted        bool
	certificateCheck access.CertificateCheck // nil: clients need no certificate
	uncertified      atomic.Bool             // it has refused a call

	mu         sync.Mutex
	registered bool
	client     push.Client
	reportedIP string                       // in the setup; may be empty
	setup      *wire.ConnectionSetupRequest // nil before the setup
	naming     bool                         // the client may register and subscribe
	subscriber *push.Subscriber             // nil unless naming
	services   map[sharedKey]int            // where it publishes, with the number of calls in progress
	fuzzy      *fuzzyWatches                // nil: none
	configs    *watch.Watcher               // nil: none
	reports    map[string]copies.Report     // of a link, by namespace; nil: none
	identity   *appconfig.Client            // nil until the first request about a configuration
	admitted   string                       // address that the connection counts for; empty: none
	isServer   bool                         // the connection belongs to a server of another product
	resetAt    time.Time                    // when the client was last sent away; zero: never
	restoredAt time.Time                    // see noteRestored; zero: not yet
	dismissal  *dismissal                   // the latest one; nil: none
	early      *earlyReads                  // nil: none
	evicted    bool                         // the server closes the connection of a client that is probably alive
	frozen     bool                         // the server closes it because the client is silent, although its host answers
	silentFor  time.Duration                // the silence for which the server closes it; zero: it does not
	hungUp     bool                         // the client has ended its stream, but a proxy keeps the transport open
	unservedAt time.Time                    // when a request was last refused because the node was not ready
	closed     bool
	reason     string // why the server closes the connection; empty: it does not
	silence    *time.Timer
	askedAt    time.Duration // unanswered question whether the client is alive, in the time of active; 0: none

	out []*wire.Payload // messages other than pushes; the connection is closed if there are too many

	endpoints map[naming.ServiceKey]serverEndpoint // of MCP servers, by their services; nil: none

	// The writer of the stream waits for nothing else, since each further channel costs time for each push.
	wakeCh chan struct{} // capacity 1
	stall  stallTimer
}

// outQueue limits the messages other than pushes that wait for the stream.
const outQueue = 16

// streamWait is the longest time between accepting a transport and its stream. The library
// serves the calls of a transport in any order.
const streamWait = time.Second

// setupTimeout is the time between accepting a transport and its setup.
const setupTimeout = 10 * time.Second

var errGone = errors.New("connection gone")

// maxServices is the number of services that one connection may publish in, and subscribe to. Only a
// program with a fault, or one that wants to fill the memory, needs more.
const maxServices = 100_000

var errServices = &naming.InvalidError{Fault: naming.FaultOther, Field: "serviceName", Text: "this connection uses 100000 services: open another one for more"}

// touch records that the client sent a message.
func (c *conn) touch() { c.active.Store(int64(time.Since(c.server.started))) }

// register completes the setup.
func (c *conn) register(setup *wire.ConnectionSetupRequest, client push.Client) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.registered || c.closed {
		return
	}
	c.registered, c.client, c.setup = true, client, setup
	c.isServer = setup.Labels["source"] == "cluster"
	// Old clients name no module.
	module, named := setup.Labels["module"]
	c.naming = !named || module == wire.ModuleNaming || module == wire.ModuleAI
	if c.naming {
		policy := c.server.engine.GRPC()
		policy.Spacing = c.sdkLocked().PushSpacing
		c.subscriber = c.server.engine.NewSubscriber(client, policy, c.wake)
		c.subscriber.ExpectReports(setup.AbilityTable[applied.Name].Value)
		if setup.AbilityTable[applied.Deferred].Value {
			c.subscriber.Defer()
		}
		c.services = make(map[sharedKey]int)
	}
	c.tested.Store(agent.Of(client.Agent).Tested)
	c.postponeChangesLocked()
	idle, _ := c.timeouts()
	c.silence.Reset(c.server.aligned(idle))
	close(c.ready)
	c.server.log.Debug("connection set up", "conn", c.id, "agent", client.Agent, "app", client.App, "module", module)
}

func (c *conn) wake() {
	select {
	case c.wakeCh <- struct{}{}:
	default:
	}
}

// awaitSetup reports whether the connection is set up. It waits a moment for a setup in
// transit, because clients do not wait for its acknowledgement.
func (c *conn) awaitSetup(ctx context.Context) bool {
	select {
	case <-c.ready:
		return true
	default:
	}
	if c.server.cfg.SetupWait <= 0 {
		return false
	}
	timer := time.NewTimer(c.server.cfg.SetupWait)
	defer timer.Stop()
	select {
	case <-c.ready:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
}

// abandoned reports whether no setup will follow. SDKs begin a connection with a server check. But
// the Python SDK's library replaces a broken transport by itself, and continues only the health checks
// there. The SDK opens a new connection for any error except "unregistered", which makes it send a
// setup on the missing stream.
func (c *conn) abandoned() bool {
	return c.checks.Load() == 0 && !c.streaming.Load() && time.Since(c.opened) > streamWait
}

// age is how long ago the client was at another node at the latest: SDKs close a connection before
// they make the next.
func (c *conn) age() time.Duration { return time.Since(c.opened) }

// sharedKey names a service. The connections of its instances share the texts.
type sharedKey = unique.Handle[naming.ServiceKey]

// change runs a call that changes what the connection publishes in a service. cleanUp needs the
// service while a call is in progress or the connection publishes something there. If the
// connection closed meanwhile, the instances are removed like its other ones.
func (c *conn) change(svc naming.ServiceKey, call func() error) error {
	key := unique.Make(svc)
	c.mu.Lock()
	if c.closed || !c.naming {
		c.mu.Unlock()
		return errGone
	}
	if _, known := c.services[key]; !known && len(c.services) >= maxServices {
		c.mu.Unlock()
		return errServices
	}
	c.services[key]++
	c.mu.Unlock()
	err := call()
	c.mu.Lock()
	c.services[key]--
	if c.services[key] == 0 && !c.server.clients.Publishes(c.id, svc) {
		delete(c.services, key)
	}
	closed := c.closed
	c.mu.Unlock()
	if err == nil && closed {
		c.server.clients.ConnectionLost(c.id, []naming.ServiceKey{svc}, c.disconnect())
		return errGone
	}
	return err
}

// subscribed returns the connection's subscriber.
func (c *conn) subscribed() (*push.Subscriber, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.subscriber == nil {
		return nil, errGone
	}
	return c.subscriber, nil
}

// sendLocked queues a message for the stream.
func (c *conn) sendLocked(p *wire.Payload) {
	if len(c.out) == outQueue {
		c.evictLocked("the client does not read its stream")
		return
	}
	c.out = append(c.out, p)
	c.wake()
}

// cleanUp removes the connection after its transport closed.
func (c *conn) cleanUp() {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return
	}
	c.closed = true
	c.silence.Stop()
	c.allow()
	subscriber, fuzzy, configs, admitted := c.subscriber, c.fuzzy, c.configs, c.admitted
	services := c.publishedLocked()
	session, registered := c.sessionLocked(), c.registered
	var asSubscriber, asListener push.Departure
	if registered {
		asSubscriber = c.departureLocked(c.sdkLocked().SubscribesWithin)
		asListener = c.departureLocked(c.sdkLocked().ListensWithin)
	}
	c.mu.Unlock()
	if report := c.server.cfg.Closed; registered && report != nil {
		report(session)
	}
	if subscriber != nil {
		subscriber.Leave(asSubscriber)
	}
	if fuzzy != nil {
		fuzzy.close()
	}
	if configs != nil {
		configs.Leave(asListener)
	}
	c.endRefusalsIfClosed()
	c.endRenderProblems()
	c.server.forget(c, admitted)
	c.server.log.Debug("connection ended", "conn", c.id, "services", len(services))
	c.reportSilence(services)
	c.server.clients.ConnectionLost(c.id, services, c.disconnect())
}

// stream serves BiRequestStream/requestBiStream and is the only writer of the stream.
func (s *Server) stream(_ any, ss grpc.ServerStream) error {
	c, err := connOf(ss.Context())
	if err != nil {
		return err
	}
	defer c.closeOnPanic()
	if !c.streaming.CompareAndSwap(false, true) {
		s.separation.secondStream(c)
		return nil // a transport has one stream
	}
	defer c.streamEnded()
	began := time.Now()
	c.called.Store(false)
	defer s.separation.streamEnded(c, began)
	if useGzip(ss.Context()) {
		ss = gzipStream{ss}
	}
	// The Rust SDK ignores the end of a stream whose headers it has not received.
	if err := ss.SendHeader(nil); err != nil {
		return err
	}
	defer c.stall.stop()
	var ended atomic.Bool // the client closed its side
	s.wg.Go(func() {
		defer c.wake()
		defer ended.Store(true)
		defer c.closeOnPanic()
		c.read(ss, began)
	})
	for !ended.Load() {
		if err := c.writeAll(ss); err != nil {
			return err
		}
		<-c.wakeCh
	}
	return nil
}

// closeOnPanic logs a panic and closes the transport, so that the client connects again. Each goroutine of a
// stream defers it.
func (c *conn) closeOnPanic() {
	if fault := recover(); fault != nil {
		panics.Log(c.server.log, panics.Recovered(fault), "conn", c.id)
		_ = c.raw.Close()
	}
}

// writeAll sends all messages that wait.
func (c *conn) writeAll(ss grpc.ServerStream) error {
	c.mu.Lock()
	closing, out, subscriber := c.reason != "", c.out, c.subscriber
	c.out = nil
	c.mu.Unlock()
	if closing { // an error, since some clients wait forever after an orderly end
		return status.Error(codes.Unavailable, "connection closed by the server")
	}
	for _, p := range out {
		if err := c.write(ss, p); err != nil {
			return err
		}
	}
	if err := c.writePushes(ss, subscriber); err != nil {
		return err
	}
	if err := c.writeNotices(ss); err != nil {
		return err
	}
	return c.writeConfigNotices(ss)
}

func (c *conn) writePushes(ss grpc.ServerStream, subscriber *push.Subscriber) error {
	if subscriber == nil {
		return nil
	}
	for {
		p, ok := subscriber.Next()
		if !ok {
			return nil
		}
		if !c.authorizePush(access.ReadService, p.Service) {
			subscriber.Deny(p.Seq)
			if err := c.writeWithheld(ss, p.Service); err != nil {
				return err
			}
			continue
		}
		c.noteSize(p.Info)
		message, err := c.pushMessage(ss, p)
		if err == nil {
			err = c.write(ss, message)
		}
		if err != nil {
			return err
		}
	}
}

// pushMessage returns a push in the form that the client can read.
func (c *conn) pushMessage(ss grpc.ServerStream, p push.Push) (any, error) {
	if !c.tested.Load() {
		return wire.NotifySubscriber(c.server.cfg.IP, p.Seq, p.Info).Full(), nil
	}
	return c.server.pushes.message(ss, c.server.cfg.IP, p)
}

// authorizePush reports whether the client may still read a service, a configuration, or a pattern with *. It records
// a missing permission with the guard, which allows the push all the same if it only observes.
func (c *conn) authorizePush(p access.Permission, k naming.ServiceKey) bool {
	reader := c.reader.Load().Renewed()
	return reader.May(p, k) || c.server.guard.Refuse(reader, c.attempt(p, k)) == nil
}

// writeNotices sends the messages of fuzzy watches.
func (c *conn) writeNotices(ss grpc.ServerStream) error {
	c.mu.Lock()
	w := c.fuzzy
	c.mu.Unlock()
	if w == nil {
		return nil
	}
	for p := w.next(); p != nil; p = w.next() {
		if err := c.write(ss, p); err != nil {
			return err
		}
	}
	return nil
}

// write sends one message. It blocks while the client does not read, for at most
// writeStall.
func (c *conn) write(ss grpc.ServerStream, message any) error {
	c.stall.begin()
	defer c.stall.end()
	return ss.SendMsg(message)
}

func (c *conn) closeStalled() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.evictLocked(fmt.Sprintf("the client has not read its stream for %v", writeStall))
}

// read handles the client's messages until the stream ends.
func (c *conn) read(ss grpc.ServerStream, began time.Time) {
	in := newReceiver(ss.Context(), c)
	in.isStream = true
	defer in.release()
	var ack wire.Ack
	for p := &in.payload; ; in.release() {
		if err := in.next(ss.Context()); err != nil {
			in.endStream(err)
			return
		}
		ack = wire.Ack{}
		c.touch()
		if p.Type == wire.TypeConnectionSetup {
			c.aside(func() { c.handleSetup(p) })
			continue
		}
		c.server.separation.streamAnswered(c, began)
		if p.Type == applied.Name {
			if subscriber, err := c.subscribed(); err == nil {
				subscriber.Report(p.JSON())
			}
			continue
		}
		if err := json.Unmarshal(p.JSON(), &ack); err != nil {
			c.server.log.Debug("unreadable message on the stream", "conn", c.id, "type", p.Type, "err", err)
			continue
		}
		c.noteAlive(ack.Seq())
		c.handleAck(ack.Seq(), ack.OK())
	}
}

// aside runs fn on another goroutine and waits for it. fn runs once for each connection and
// needs a larger stack, which would cost the reader 4 KB as long as the connection exists.
func (c *conn) aside(fn func()) {
	done := make(chan struct{})
	c.server.wg.Go(func() {
		defer close(done)
		defer c.closeOnPanic()
		fn()
	})
	<-done
}

// handleAck passes an acknowledgement to the sender of the message. Only its sequence number identifies the message,
// so the senders are tried in turn.
func (c *conn) handleAck(seq uint64, ok bool) {
	c.mu.Lock()
	subscriber, fuzzy, configs := c.subscriber, c.fuzzy, c.configs
	c.mu.Unlock()
	if seq == 0 {
		return
	}
	handled := fuzzy != nil && fuzzy.ack(seq, ok)
	if !handled && configs != nil {
		handled = configs.Ack(seq)
	}
	if !handled && subscriber != nil {
		subscriber.Ack(seq, ok)
	}
}

// transport creates a connection for each accepted transport, with TLS if the client wants it. It
// implements the transport credentials of a server.
type transport struct{ server *Server }

func (t transport) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	stop := context.AfterFunc(t.server.ctx, func() { _ = raw.Close() }) // Close does not know the connection yet
	from, via, rest, err := t.server.clientOf(raw)
	stop()
	if err != nil {
		return nil, nil, err
	}
	c, err := t.server.accept(raw, from, via)
	if err != nil {
		return nil, nil, err
	}
	tracked := &trackedConn{Conn: rest, conn: c}
	if !t.server.cfg.Admission.Connection(t.server.ctx, from, func() bool { return socket.HungUp(raw) }) {
		return nil, nil, errors.Join(errGone, tracked.Close())
	}
	if t.server.cfg.TLS != nil {
		if web.FromSidecar(raw) {
			via = access.FromProxy // plain text is for local callers only
		}
		stream, err := t.server.cfg.TLS.WrapVia(rest, "h2", via)
		if err != nil {
			if stream != nil { // otherwise the client has sent nothing
				t.server.refusals.Add("connection without TLS", c.from)
			}
			return nil, nil, errors.Join(err, tracked.Close())
		}
		tracked.Conn = stream
		_, c.encrypted = stream.(*tls.Conn)
		c.certificateCheck = t.server.cfg.TLS.CertificateCheck(stream)
	}
	return whenReady(tracked), authInfo{c}, nil
}

func (t transport) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("these credentials are for servers only")
}

func (t transport) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "insecure"}
}

func (t transport) Clone() credentials.TransportCredentials { return t }

func (t transport) OverrideServerName(string) error { return nil }

// authInfo gives calls access to their connection.
type authInfo struct{ conn *conn }

func (authInfo) AuthType() string { return "insecure" }

func connOf(ctx context.Context) (*conn, error) {
	if p, ok := peer.FromContext(ctx); ok {
		if info, ok := p.AuthInfo.(authInfo); ok {
			return info.conn, nil
		}
	}
	return nil, errors.New("call without a connection")
}

// trackedConn reports when the library closes the transport.
type trackedConn struct {
	net.Conn
	conn *conn
	once sync.Once
}

func (t *trackedConn) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	t.conn.noteFailure(err)
	if refused := t.conn.countReceived(p[:n]); refused != nil {
		return 0, refused
	}
	return n, err
}

func (t *trackedConn) Write(p []byte) (int, error) {
	n, err := t.Conn.Write(p)
	t.conn.noteFailure(err) // the system reports a reset only once
	return n, err
}

func (t *trackedConn) Close() error {
	err := t.Conn.Close()
	t.once.Do(t.conn.cleanUp)
	return err
}
