package drain

import (
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/push"
)

// inFlight is the time for calls that chose an instance just before their caller got the new list.
const inFlight = time.Second

// framework is what the Java callers of a service are known to use.
type framework uint8

const (
	unknownFramework framework = iota // which may be Spring Cloud: a subscription does not show it
	dubboInterface
	dubboApplication
)

// frameworkOf tells the framework of the callers by that of the providers.
func frameworkOf(svc naming.ServiceKey, publishers []naming.Published) framework {
	isOther := func(p naming.Published) bool {
		return !quirks.IsDubboApplication(p.Instance) || quirks.RegisteredBySpringCloud(p.Instance)
	}
	switch {
	case quirks.IsDubboInterface(svc):
		return dubboInterface
	case len(publishers) > 0 && !slices.ContainsFunc(publishers, isOther):
		return dubboApplication
	}
	return unknownFramework
}

// caches says for how long each kind of caller may still use its previous list.
type caches struct {
	InFlight, Polls, Dubbo, Spring time.Duration
	SpringCallers                  int
}

// addCallers adds the clients of a service on this node. changed is its last change.
func (c *caches) addCallers(f framework, changed time.Time, subscriptions []push.Progress, polls []push.Poll) {
	for _, p := range subscriptions {
		c.add(f, p.Client, p.Updated)
	}
	for _, p := range polls {
		interval := p.Next.Sub(p.At) * 6 / 5 // a query can be late
		switch {
		case p.At.Before(changed): // it has yet to ask again
			c.add(f, p.Client, p.At.Add(interval))
		case p.At.Sub(changed) < interval:
			c.add(f, p.Client, p.At)
		default: // an earlier query has got the change
			c.add(f, p.Client, changed.Add(interval))
		}
	}
}

// add adds a caller that has, or will have, its new list at a time.
func (c *caches) add(f framework, caller push.Client, updated time.Time) {
	age := time.Since(updated)
	if age >= quirks.SpringCloudCache {
		return
	}
	c.InFlight = max(c.InFlight, inFlight-age)
	if age < 0 {
		c.Polls = c.InFlight
	}
	behindLink := caller.App == copies.App // the callers at the other registry are unknown
	switch {
	case !behindLink && !strings.Contains(caller.Agent, "Java") && f == unknownFramework:
	case behindLink, f == unknownFramework:
		c.Spring = max(c.Spring, quirks.SpringCloudCache-age)
		c.SpringCallers++
	case f == dubboInterface:
		c.Dubbo = max(c.Dubbo, quirks.DubboNotificationDelay+inFlight-age)
	default:
		c.Dubbo = max(c.Dubbo, quirks.DubboMetadataDelay+inFlight-age)
	}
}

func (c *caches) merge(other caches) {
	c.InFlight = max(c.InFlight, other.InFlight)
	c.Polls = max(c.Polls, other.Polls)
	c.Dubbo = max(c.Dubbo, other.Dubbo)
	c.Spring = max(c.Spring, other.Spring)
	c.SpringCallers += other.SpringCallers
}

// settling is the time after all subscribers have confirmed, in which their caches expire.
type settling struct {
	Since  time.Time
	Caches caches // at that time
}

// left returns the time until the last cache has expired, and describes it. settle replaces the estimate unless it is nil.
func (s *settling) left(settle *time.Duration) (time.Duration, *api.Message) {
	c := s.Caches
	total := max(c.InFlight, c.Dubbo, c.Spring)
	if settle != nil {
		total = *settle
	}
	left := total - time.Since(s.Since)
	switch shown := roundUp(left); {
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

// roundUp returns a time that is left in whole seconds.
func roundUp(d time.Duration) time.Duration { return (d + time.Second - 1).Truncate(time.Second) }
