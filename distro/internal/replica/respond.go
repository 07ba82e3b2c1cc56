package replica

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// respond makes this node's registrations at an address agree with the other entries, of which changed is new. It
// reports whether it has written anything.
func (c *Core) respond(all []*entry, views []lifecycle.Entry, changed *entry) bool {
	length := c.own.length
	var news []lifecycle.Entry
	if n := slices.Index(all, changed); n >= 0 {
		news = views[n : n+1]
	}
	for n, e := range all {
		if e.log != c.own || e.state.tombstone() {
			continue
		}
		rivals := views
		if e.state == live && !e.http() && e != changed { // it was compared with the others when they were new
			rivals = news
		}
		switch lifecycle.Respond(&views[n], e.touched, rivals) {
		case lifecycle.Ask:
			c.doubt(e)
		case lifecycle.Refresh:
			e.Heard = e.touched
			c.restate(e)
		case lifecycle.Withdraw:
			c.appendRemoval(e, consistency.CauseRegisteredElsewhere)
		case lifecycle.Keep:
		}
		if changed != nil && e.state == live && (changed.state.tombstone() || changed.Life.Left > e.Life.Left) {
			c.reviseLife(e, views)
		}
	}
	return c.own.length > length
}

// reviseLife corrects the life of a registration that this node has taken before it knew how the predecessor ended.
func (c *Core) reviseLife(e *entry, views []lifecycle.Entry) {
	if life := lifecycle.Inherit(e.Statement, e.opened, views); life != e.Life {
		e.Statement = e.WithLife(life, views)
		c.restate(e)
	}
}

// Question asks the client of a connection whether it is alive. Its answer goes to [Core.Confirm].
type Question struct {
	Connection string
	Stamp      naming.Stamp // the answer must be sent later
}

// doubt has the client of an entry asked, unless an answer is awaited already.
func (c *Core) doubt(e *entry) {
	if e.doubted {
		return
	}
	if len(c.doubted[e.publisher]) == 0 {
		c.questions = append(c.questions, Question{e.publisher, c.clock.next(c.now)})
	}
	e.doubted, c.doubted[e.publisher] = true, append(c.doubted[e.publisher], e)
}

// Questions returns the questions that have arisen since its last call.
func (c *Core) Questions() []Question {
	questions := c.questions
	c.questions = nil
	return questions
}

// Confirm says that a client has answered a question.
func (c *Core) Confirm(now time.Time, q Question) {
	c.begin(now)
	defer c.flush()
	doubted := c.doubted[q.Connection]
	delete(c.doubted, q.Connection)
	for _, e := range doubted {
		e.doubted = false
		if e.state == live {
			c.change(e, e.address(), func() {
				e.Heard = max(e.Heard, q.Stamp)
				c.restate(e)
			})
		}
	}
}

// dropDoubts forgets the entries of a connection for which no answer is needed any more.
func (c *Core) dropDoubts(connection string) {
	doubted := slices.DeleteFunc(c.doubted[connection], func(e *entry) bool {
		e.doubted = e.state == live
		return !e.doubted
	})
	if len(doubted) == 0 {
		delete(c.doubted, connection)
	} else {
		c.doubted[connection] = doubted
	}
}

// Registered returns the instances of a publisher, including those that are covered until its client answers.
func (c *Core) Registered(svc naming.ServiceKey, publisher string) []*naming.Registration {
	instances := c.table.Published(svc, publisher)
	for _, e := range c.doubted[publisher] {
		if e.state == live && !e.listed && e.service.key == svc {
			instances = append(instances, e.instance)
		}
	}
	return instances
}
