package probe

import (
	"bufio"
	"context"
	"errors"
	"os"
	"time"
)

const (
	// maxAddresses is the number of addresses for which a prober remembers whether they are MySQL servers.
	maxAddresses = 100_000
	// greetingTime is the wait for the greeting of an unknown server, in addition to the delay of the network.
	greetingTime = 200 * time.Millisecond
)

// tcp passes if the port accepts a connection.
//
// MySQL blocks a host that has broken off max_connect_errors handshakes, and only a successful login resets that count.
// A refused login does not count, so the probe answers a MySQL greeting with one. Most other servers wait for the
// client to speak, so only the first probe of an address waits for a greeting.
func (p *Prober) tcp(a attempt) Result {
	address := Endpoint{Host: a.Host, Port: a.Port}
	begun := time.Now()
	c, err := p.connect(a)
	if err != nil {
		p.isMySQL.Remove(address) // another program may take the port
		return failure(err, false)
	}
	defer c.close()
	if a.Settings.Value().TLS { // MySQL begins without TLS
		hangUp(c.Conn, a.deadline)
		return Result{Class: Passed}
	}
	wasMySQL, known := p.isMySQL.Get(address)
	if known && !wasMySQL {
		if hangUp(c.Conn, a.deadline) { // the first greeting was late
			p.isMySQL.Add(address, true)
		}
		return Result{Class: Passed}
	}

	until := time.Now().Add(greetingTime + 2*time.Since(begun))
	if wasMySQL || a.Port == mysqlPort || until.After(a.deadline) {
		until = a.deadline
	}
	_ = c.SetDeadline(until) // a closed connection fails in the read
	peeked := peekedConn{c.Conn, bufio.NewReader(c.Conn)}
	head, err := peeked.r.Peek(mysqlHeader + 1)
	if err == nil && isMySQLGreeting(head) {
		p.isMySQL.Add(address, true)
		p.completeHandshake(a, peeked)
		return Result{Class: Passed}
	}
	stalled := wasMySQL && errors.Is(err, os.ErrDeadlineExceeded)
	greetedLate := hangUp(c.Conn, a.deadline)
	p.isMySQL.Add(address, stalled || greetedLate)
	return Result{Class: Passed}
}

// completeHandshake logs in to a MySQL server without a password. The outcome does not matter to a TCP check.
func (p *Prober) completeHandshake(a attempt, peeked peekedConn) {
	// The check has passed, so a short timeout is no reason to break off.
	deadline := a.deadline.Add(time.Second)
	ctx, cancel := context.WithDeadline(p.ctx, deadline)
	defer cancel()
	_ = peeked.SetDeadline(deadline) // a closed connection fails in the handshake
	cfg := mysqlConfig(a.Endpoint, peeked)
	cfg.User = "rollcall-tcp-check" // the server may log the refusal
	if conn, err := connectMySQL(ctx, cfg); err == nil {
		_ = conn.Close()
	}
}
