package checks

// Notice says that the probes of an instance have stopped counting as usual.
type Notice struct {
	Instance
	State  string // such as api.CheckDisputed
	Result string // of this node's last probe
}

// Listen adds a receiver of notices; call it before Run. fn must not block or call the checker.
func (c *Checker) Listen(fn func(Notice)) { c.listeners = append(c.listeners, fn) }

// noticeLocked reports an event of the judge for each instance of a target.
func (c *Checker) noticeLocked(t *target, e event, result string) {
	for _, fn := range c.listeners {
		for _, u := range t.uses {
			fn(Notice{u.name(), events[e].state, result})
		}
	}
}
