package grpcapi

import (
	"cmp"
	"slices"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/agent"
)

// reviewInterval is the time between two reviews of all connections.
const reviewInterval = 2 * time.Second

// reviewed is the state of the last review that found no fault. A connection is checked again only when it differs.
type reviewed struct {
	reader, publisher *access.Caller
	changes           uint64
}

// finding is a condition that a review has raised.
type finding struct {
	kind  *problem.Kind
	about problem.Subject
}

// reviewAccess renews the credentials of all connections, and reports those that have lost access.
func (s *Server) reviewAccess() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(reviewInterval):
		}
		conns := s.all()
		for _, c := range conns { // an idle SDK makes no request, but depends on its token
			s.guard.NoteUse(c.reader.Load(), c.from)
			s.guard.NoteUse(c.publisher.Load(), c.from)
		}
		if s.guard.ObservesClients() {
			continue
		}
		var callers []*access.Caller
		for _, c := range conns {
			callers = append(callers, c.reader.Load(), c.publisher.Load())
		}
		s.guard.Renew(s.ctx, time.Now(), callers)
		found := make(map[finding]bool)
		for _, c := range conns {
			c.askForToken()
			c.review(found)
		}
		for _, k := range []*problem.Kind{
			problem.SubscriberRevoked, problem.SubscriberRefused, problem.RequestsRefused, problem.PublisherRevoked,
		} {
			k.EndIf(s.log, func(about problem.Subject) bool { return !found[finding{k, about}] })
		}
	}
}

// askForToken makes an SDK with an expired JWT reconnect. The Nacos protocol has no other way to get its next one.
func (c *conn) askForToken() {
	if !c.reader.Load().Overdue() && !c.publisher.Load().Overdue() {
		return
	}
	if !c.tested.Load() || c.setup.AbilityTable[clienthook.TokenRequest].Value { // setup is constant by now
		return
	}
	if agent.Of(c.agent()).NeedsOtherServer {
		c.expel(reviewInterval) // if the last review has asked it in vain
	}
	c.askToReconnect(false)
}

// review raises the conditions of a connection. It reads the subscriptions only after a change of permissions.
func (c *conn) review(found map[finding]bool) {
	faultless := true
	raise := func(k *problem.Kind, about problem.Subject, err error, args ...any) {
		found[finding{k, about}], faultless = true, false
		k.Set(c.server.log, about, err, append(args, "client", c.from, "agent", c.agent())...)
	}
	now := reviewed{c.reader.Load().Renewed(), c.publisher.Load().Renewed(), c.server.guard.Changes()}
	// The node renews the access of a connection by itself, so that stays valid while the client cannot log in.
	caller := cmp.Or(now.reader, now.publisher)
	switch why := c.refusal.Load(); {
	case why == nil:
	case c.expired.Load() > 1 && caller != nil && caller.May(access.LoggedIn, naming.ServiceKey{}):
		raise(problem.RequestsRefused, problem.Named(c.id), why)
	case now.reader == nil && c.expired.Load() == 0:
		raise(problem.SubscriberRefused, problem.Named(c.id), why)
	}
	if now == c.reviewed {
		return
	}
	if about, lost := c.lostSubscription(now.reader); lost {
		raise(problem.SubscriberRevoked, about, now.reader.Refusal(), "user", now.reader.Name)
	}
	for _, svc := range c.published() {
		if now.publisher == nil || now.publisher.May(access.Publish, svc) || c.server.cfg.Published == nil {
			continue
		}
		for _, i := range c.server.cfg.Published(svc, c.id) {
			address := i.Key().Address()
			command := hint.Service("instance deregister", svc, hint.Quote(address), "--cluster", hint.Quote(i.Key().Cluster))
			raise(problem.PublisherRevoked, problem.Subject{Key: svc, Name: address}, now.publisher.Refusal(),
				"service", svc.String(), "instance", address, "user", now.publisher.Name, "command", command)
		}
	}
	c.reviewed = reviewed{}
	if faultless {
		c.reviewed = now
	}
	c.wake() // a paused fuzzy watch may continue
}

// lostSubscription returns the first service, pattern or configuration that the connection may no longer read.
func (c *conn) lostSubscription(reader *access.Caller) (about problem.Subject, lost bool) {
	if reader == nil {
		return about, false
	}
	c.mu.Lock()
	subscriber, fuzzy, watcher := c.subscriber, c.fuzzy, c.configs
	c.mu.Unlock()
	var services, configs []naming.ServiceKey
	if subscriber != nil {
		services = subscriber.Services()
	}
	if watcher != nil {
		configs = watcher.Allowed()
	}
	if fuzzy != nil {
		services = append(services, fuzzy.patterns(access.ReadService)...)
		configs = append(configs, fuzzy.patterns(access.ReadConfig)...)
	}
	keys := slices.DeleteFunc(services, func(k naming.ServiceKey) bool { return reader.May(access.ReadService, k) })
	if len(keys) == 0 {
		about.Config = true
		keys = slices.DeleteFunc(configs, func(k naming.ServiceKey) bool { return reader.May(access.ReadConfig, k) })
	}
	if len(keys) == 0 {
		return about, false
	}
	about.Name, about.Key = c.id, slices.MinFunc(keys, naming.ServiceKey.Compare)
	return about, true
}
