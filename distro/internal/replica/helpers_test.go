package replica

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rollcall/naming"
)

func serviceKey(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

func host(n int) *naming.Registration {
	i := naming.NewRegistration(fmt.Sprintf("10.%d.%d.%d", n>>16&0xff, n>>8&0xff, n&0xff), 8080)
	i.Metadata = naming.MetadataOf(map[string]string{"preserved.register.source": "SPRING_CLOUD", "version": "1.2.3"})
	return &i
}

// Times of the default configuration.
const (
	grace       = 30 * time.Second
	silentGrace = SilentGraces * grace
	isolation   = isolationGraces * grace
)

// ownerOf returns the node that the requests of an HTTP client are forwarded to, as a node sees
// it.
func ownerOf(c *Core, publisher string) string {
	best, most := c.own.Node, hashText(0, c.own.Node, publisher)
	for _, p := range c.alive {
		if h := hashText(0, p.name, publisher); h > most {
			best, most = p.name, h
		}
	}
	return best
}

// ownsIn returns [Config.Owns] for a core that is made later.
func ownsIn(core func() *Core) func(string, func(string) bool) bool {
	return func(publisher string, preferred func(string) bool) bool {
		c := core()
		nodes := []string{c.own.Node}
		for _, p := range c.alive {
			nodes = append(nodes, p.name)
		}
		if slices.ContainsFunc(nodes, preferred) {
			nodes = slices.DeleteFunc(nodes, func(node string) bool { return !preferred(node) })
		}
		byScore := func(a, b string) int { return cmp.Compare(hashText(0, a, publisher), hashText(0, b, publisher)) }
		return slices.MaxFunc(nodes, byScore) == c.own.Node
	}
}
