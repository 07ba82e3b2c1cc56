package lifecycle

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

const (
	instancePort      = 9
	heartbeatInterval = 5 * time.Second // also that of the health checks of a gRPC client
	retryInterval     = 100 * time.Millisecond
)

// client runs the processes of one address.
type client struct {
	*world
	dice
	address *address
}

// run starts one process after another, until the context ends.
func (c *client) run(ctx context.Context) {
	if c.address.overlapping {
		c.runOverlapping(ctx)
		return
	}
	for ctx.Err() == nil {
		p := c.newProcess()
		lifetime, cancel := context.WithTimeout(ctx, c.lifetime())
		if c.address.kind == overGRPC {
			p.runGRPC(ctx, lifetime)
		} else {
			p.runHTTP(ctx, lifetime)
		}
		cancel()
		if c.oneIn(2) { // otherwise the successor takes over at once
			sleep(ctx, c.between(0, 12*time.Second))
		}
	}
}

// runOverlapping ends each process only after its successor has registered.
func (c *client) runOverlapping(ctx context.Context) {
	endPredecessor := func() {}
	for ctx.Err() == nil {
		p, exited := c.newProcess(), make(chan struct{})
		lifetime, cancel := context.WithCancel(ctx)
		go func() {
			defer close(exited)
			p.runGRPC(ctx, lifetime)
		}()
		select {
		case <-p.registered:
		case <-ctx.Done():
		}
		sleep(ctx, c.between(0, 4*time.Second))
		endPredecessor()
		endPredecessor = func() {
			cancel()
			<-exited
		}
		sleep(ctx, c.lifetime())
	}
	endPredecessor()
}

func (c *client) lifetime() time.Duration {
	switch c.IntN(6) {
	case 0:
		return c.between(0, time.Second)
	case 1:
		return c.between(20*time.Second, 45*time.Second)
	}
	return c.between(time.Second, 15*time.Second)
}

// process is an application with its SDK. It makes one request at a time.
type process struct {
	*world
	dice
	address    *address
	life       *life
	node       int // of its last request
	version    int
	registered chan struct{} // closed by its first acknowledged registration
}

func (c *client) newProcess() *process {
	l := &life{id: fmt.Sprint("L", len(c.address.lives)+1), began: c.now()}
	c.address.lives = append(c.address.lives, l)
	return &process{
		world: c.world, dice: c.fork(), address: c.address, life: l,
		node: c.IntN(nodeCount), version: 1, registered: make(chan struct{}),
	}
}

func (p *process) log(format string, args ...any) {
	p.note(p.address.ip, "%s %s", p.life.id, fmt.Sprintf(format, args...))
}

// attempt makes a request at the current node, and records it.
func (p *process) attempt(what string, into *[]*request, send func() error) error {
	r := &request{node: p.node, sent: p.now(), version: p.version}
	err := send()
	r.done, r.acknowledged = p.now(), err == nil
	*into = append(*into, r)
	result := "ok"
	if err != nil {
		result = fmt.Sprintf("FAILED: %.120s", err)
	}
	p.log("%s (v%d) at %s, sent %.3f: %s", what, p.version, nodeName(p.node), r.sent.Seconds(), result)
	return err
}

func (p *process) params() url.Values {
	return url.Values{
		"serviceName": {string(p.address.kind)}, "ip": {p.address.ip}, "port": {strconv.Itoa(instancePort)},
		"ephemeral": {strconv.FormatBool(p.address.kind != persistent)},
	}
}

// sometimesDisable acts as an operator who takes the instance out of traffic before its process ends.
func (p *process) sometimesDisable(ctx context.Context) {
	if p.address.overlapping || !p.oneIn(4) {
		return
	}
	operator, params := *p, p.params()
	operator.node = p.IntN(nodeCount)
	params.Set("enabled", "false")
	_ = operator.attempt("is disabled", &p.life.disables, func() error { // the process ends in any case
		_, err := p.call(ctx, operator.node, http.MethodPut, instancePath, params)
		return err
	})
	if p.oneIn(2) {
		sleep(ctx, p.between(0, time.Second))
	}
}

// runHTTP is the life of a process that uses HTTP. It sends each request to any node.
func (p *process) runHTTP(ctx, lifetime context.Context) {
	p.registerHTTP(ctx)
	for sleep(lifetime, heartbeatInterval) {
		switch {
		case p.oneIn(5):
			p.version++
			p.registerHTTP(ctx)
		case p.address.kind == overHTTP:
			p.heartbeat(ctx)
		}
	}
	p.sometimesDisable(ctx)
	p.writeHTTP(ctx, "deregisters", &p.life.deregistrations, http.MethodDelete, p.params())
}

func (p *process) registerHTTP(ctx context.Context) {
	params := p.params()
	params.Set("metadata", fmt.Sprintf(`{"life":%q,"version":"%d"}`, p.life.id, p.version))
	p.writeHTTP(ctx, "registers", &p.life.registrations, http.MethodPost, params)
}

func (p *process) writeHTTP(ctx context.Context, what string, into *[]*request, method string, params url.Values) {
	p.node = p.IntN(nodeCount)
	p.retry(ctx, func() error {
		return p.attempt(what, into, func() error {
			_, err := p.call(ctx, p.node, method, instancePath, params)
			return err
		})
	})
}

// heartbeat registers again if the node does not know the instance.
func (p *process) heartbeat(ctx context.Context) {
	var answer []byte
	p.node = p.IntN(nodeCount)
	p.retry(ctx, func() (err error) {
		answer, err = p.call(ctx, p.node, http.MethodPut, instancePath+"/beat", p.params())
		return err
	})
	unknown := bytes.Contains(answer, []byte("20404"))
	p.log("sends a heartbeat to %s; known: %t", nodeName(p.node), !unknown)
	if unknown {
		p.registerHTTP(ctx)
	}
}

// retry tries one node after another, with a rising delay, until it succeeds or the context ends.
func (p *process) retry(ctx context.Context, try func() error) {
	for failures := 0; ctx.Err() == nil && try() != nil; failures++ {
		sleep(ctx, time.Duration(min(failures, 10))*retryInterval)
		p.node = p.otherNode(p.node)
	}
}
