package drain

import (
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/push"
)

// inFlight is the time for calls that chose an instance just before their caller got the new list.
const inFlight = time.Second

// recentCaller is a caller whose list is so new that it may still use the previous one.
type recentCaller struct {
	Namespace, Client, IP string
	Java                  bool
	Dubbo                 bool
	// Age is that of its list, because the clocks of two nodes differ. It is negative until a polling client has asked
	// again.
	Age time.Duration
}

// recentCallers returns the recent ones among the clients of a service on this node. changed is its last change.
func recentCallers(svc naming.ServiceKey, changed time.Time, subscriptions []push.Progress, polls []push.Poll) (recent []recentCaller) {
	add := func(c push.Client, updated time.Time) {
		if age := time.Since(updated); age < quirks.SpringCloudCache {
			java := strings.Contains(c.Agent, "Java")
			recent = append(recent, recentCaller{svc.Namespace, c.ID, c.IP, java, quirks.IsDubboInterface(svc), age})
		}
	}
	for _, p := range subscriptions {
		add(p.Client, p.Updated)
	}
	for _, p := range polls {
		interval := p.Next.Sub(p.At) * 6 / 5 // a query can be late
		switch {
		case p.At.Before(changed):
			add(p.Client, p.At.Add(interval))
		case p.At.Sub(changed) < interval:
			add(p.Client, p.At)
		default:
			add(p.Client, changed.Add(interval))
		}
	}
	return recent
}

// caches says how long callers may use an instance after all subscribers have acknowledged a list without it.
type caches struct {
	Since time.Time
	// The time that each kind of caller needs from then.
	InFlight, Polls, Dubbo, Spring time.Duration
	SpringCallers                  int
}

// estimateCaches returns the caches of callers that have just acknowledged.
func (d *Drainer) estimateCaches(callers []recentCaller) *caches {
	c, usesSpring := &caches{Since: time.Now()}, d.springDetector(callers)
	for _, caller := range callers {
		c.InFlight = max(c.InFlight, inFlight-caller.Age)
		if caller.Age < 0 {
			c.Polls = c.InFlight
		}
		if caller.Dubbo {
			c.Dubbo = max(c.Dubbo, quirks.DubboNotificationDelay+inFlight-caller.Age)
		} else if usesSpring(caller) {
			c.Spring, c.SpringCallers = max(c.Spring, quirks.SpringCloudCache-caller.Age), c.SpringCallers+1
		}
	}
	return c
}

// springDetector returns a function that reports whether one of the callers uses Spring Cloud.
//
// A subscription does not show the framework, but a registration does. A caller counts if Spring Cloud has
// registered an instance in its namespace over the same connection, or, for a Java client, at the same host.
func (d *Drainer) springDetector(callers []recentCaller) func(recentCaller) bool {
	read, publishers, hosts := make(map[string]bool), make(map[string]bool), make(map[string]bool)
	for _, c := range callers {
		if read[c.Namespace] {
			continue
		}
		read[c.Namespace] = true
		for _, svc := range d.registry.Search(naming.Search{
			Namespace: c.Namespace, NotEmpty: true, Visible: naming.AllVisible(),
		}) {
			for _, p := range d.registry.Publishers(svc) {
				if quirks.RegisteredBySpringCloud(p.Instance) {
					publishers[p.Client], hosts[naming.CanonicalHost(p.Instance.IP)] = true, true
				}
			}
		}
	}
	return func(c recentCaller) bool { return publishers[c.Client] || c.Java && hosts[naming.CanonicalHost(c.IP)] }
}

// left returns the time until the last cache has expired, and describes it. settle replaces the estimate unless it is nil.
func (c *caches) left(settle *time.Duration) (time.Duration, *api.Message) {
	total := max(c.InFlight, c.Dubbo, c.Spring)
	if settle != nil {
		total = *settle
	}
	left := total - time.Since(c.Since)
	shown := (left + time.Second - 1).Truncate(time.Second)
	switch {
	case left <= 0:
		return 0, nil
	case settle != nil:
		return left, message.New("stop.settle", "duration", shown)
	case total == c.Spring:
		return left, message.New("stop.spring-cache", "count", c.SpringCallers, "duration", shown)
	case total == c.Dubbo:
		return left, message.New("stop.dubbo-delay", "duration", shown)
	case total == c.Polls:
		return left, message.New("stop.pollers", "duration", shown)
	}
	return left, message.New("stop.in-flight")
}
