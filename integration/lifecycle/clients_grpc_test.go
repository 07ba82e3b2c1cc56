package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"rollcall/integration"
)

// longestRedo is how long an SDK can take to register again on a new connection.
const longestRedo = 3 * time.Second

var errRefused = errors.New("refused")

// grpcProcess closes its connection after any failure, and connects to another node.
type grpcProcess struct {
	*process
	conn  *integration.Conn // nil: it has none
	reset chan struct{}     // closed by a ConnectResetRequest
	gap   *gap              // nil: it is registered on this connection, or has never been
}

// runGRPC is the life of a process that uses gRPC.
func (p *process) runGRPC(ctx, lifetime context.Context) {
	g := &grpcProcess{process: p}
	g.register(ctx)
	close(p.registered)
	if ctx.Err() == nil {
		g.serve(ctx, lifetime)
	}
	g.sometimesDisable(ctx)
	if g.conn != nil && g.oneIn(6) {
		g.disconnect("moves", false)
	}
	g.write(ctx, "deregisters", &g.life.deregistrations, "deregisterInstance")
	if g.conn != nil {
		g.conn.Close()
	}
}

// serve keeps the instance registered until the process is to end. It can return before it has registered again.
func (g *grpcProcess) serve(ctx, lifetime context.Context) {
	for lifetime.Err() == nil {
		select {
		case <-lifetime.Done():
		case <-g.conn.Ended():
			g.disconnect("has lost its connection", true)
		case <-g.reset:
			g.disconnect("is asked to move", true)
		case <-time.After(g.between(time.Second, heartbeatInterval)):
			g.act(ctx)
		}
		if g.conn != nil {
			continue
		}
		if !g.address.overlapping && g.oneIn(6) {
			return
		}
		g.retry(ctx, g.connect)
		if g.oneIn(3) && !sleep(lifetime, g.between(0, longestRedo)) {
			return
		}
		g.register(ctx)
	}
}

// act moves, changes the metadata, or checks the connection.
func (g *grpcProcess) act(ctx context.Context) {
	switch g.IntN(10) {
	case 0:
		g.disconnect("moves", false)
	case 1:
		g.version++
		g.register(ctx)
	default:
		if err := g.send("HealthCheckRequest", integration.Fields{"module": "internal"}); err != nil {
			g.fail(err)
		}
	}
}

func (g *grpcProcess) register(ctx context.Context) {
	g.write(ctx, "registers", &g.life.registrations, "registerInstance")
	if g.gap != nil {
		g.gap.to, g.gap = g.now(), nil
	}
}

// write repeats a request on new connections until it is acknowledged.
func (g *grpcProcess) write(ctx context.Context, what string, into *[]*request, requestType string) {
	metadata := integration.Fields{"life": g.life.id, "version": strconv.Itoa(g.version)}
	body := integration.Fields{
		"namespace": "public", "groupName": "DEFAULT_GROUP", "serviceName": string(overGRPC), "module": "naming",
		"type":     requestType,
		"instance": integration.Instance(g.address.ip, instancePort, integration.Fields{"metadata": metadata}),
	}
	for ctx.Err() == nil {
		g.retry(ctx, g.connect)
		if g.conn == nil {
			return
		}
		err := g.attempt(what, into, func() error { return g.send("InstanceRequest", body) })
		if err == nil {
			return
		}
		g.fail(err)
		sleep(ctx, retryInterval)
	}
}

func (g *grpcProcess) send(requestType string, body integration.Fields) error {
	reply, err := g.conn.TryCall(requestType, body)
	if err == nil && !reply.Success {
		return fmt.Errorf("%w: %d %s", errRefused, reply.ErrorCode, reply.Message)
	}
	return err
}

// connect opens a connection to the current node, unless the process has one.
func (g *grpcProcess) connect() error {
	if g.conn != nil {
		return nil
	}
	reset := make(chan struct{})
	onReset := sync.OnceFunc(func() { close(reset) })
	conn, err := integration.TryConnect(g.nodes[g.node].GRPCAddr(),
		integration.WithCallTime(callTimeout), integration.WithClientIP(g.address.ip),
		integration.WithHandler(func(m integration.Message) {
			if m.Type == "ConnectResetRequest" {
				onReset()
			}
		}))
	if err != nil {
		return err
	}
	g.conn, g.reset = conn, reset
	g.life.connected = append(g.life.connected, g.now())
	g.log("has connected to %s as %s", nodeName(g.node), conn.ID)
	return nil
}

func (g *grpcProcess) fail(err error) {
	broken := !integration.IsTimeout(err) && !errors.Is(err, errRefused)
	g.disconnect(fmt.Sprintf("gives up (%.60s)", err), broken)
}

func (g *grpcProcess) disconnect(why string, byNode bool) {
	if g.gap == nil {
		g.gap = &gap{node: g.node, from: g.now(), to: never, byNode: byNode}
		g.life.gaps = append(g.life.gaps, g.gap)
	}
	g.log("%s, and closes its connection to %s", why, nodeName(g.node))
	g.conn.Close()
	g.conn, g.node = nil, g.otherNode(g.node)
}
