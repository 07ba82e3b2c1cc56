package drain

import (
	"strings"
	"time"

	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/push"
)

// recentCaller is a caller whose list is so new that a cache above its SDK may still have the previous one.
type recentCaller struct {
	Namespace, Client, IP string
	Java                  bool
	Age                   time.Duration // of its list; the clocks of two nodes differ
}

// recentCallers returns the recent ones among the clients of a service on this node.
func recentCallers(svc naming.ServiceKey, subscriptions []push.Progress, polls []push.Poll) (recent []recentCaller) {
	add := func(c push.Client, updated time.Time) {
		if age := time.Since(updated); age < quirks.SpringCloudCache {
			recent = append(recent, recentCaller{svc.Namespace, c.ID, c.IP, strings.Contains(c.Agent, "Java"), age})
		}
	}
	for _, p := range subscriptions {
		add(p.Client, p.Updated)
	}
	for _, p := range polls {
		add(p.Client, p.At)
	}
	return recent
}

// springCaches counts the callers that use Spring Cloud, and returns the time until their last cache expires.
//
// A subscription does not show the framework, but a registration does. A caller counts if Spring Cloud has
// registered an instance in its namespace over the same connection, or, for a Java client, at the same host.
func (d *Drainer) springCaches(callers []recentCaller) (count int, leftMs int64) {
	read, publishers, hosts := make(map[string]bool), make(map[string]bool), make(map[string]bool)
	for _, c := range callers {
		if read[c.Namespace] {
			continue
		}
		read[c.Namespace] = true
		for _, svc := range d.registry.Search(naming.Search{Namespace: c.Namespace, NotEmpty: true}) {
			for _, p := range d.registry.Publishers(svc) {
				if quirks.RegisteredBySpringCloud(p.Instance) {
					publishers[p.Client], hosts[naming.CanonicalHost(p.Instance.IP)] = true, true
				}
			}
		}
	}
	for _, c := range callers {
		if publishers[c.Client] || c.Java && hosts[naming.CanonicalHost(c.IP)] {
			count, leftMs = count+1, max(leftMs, (quirks.SpringCloudCache-c.Age).Milliseconds())
		}
	}
	return count, leftMs
}
