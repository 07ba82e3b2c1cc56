package drain

import "rollcall/naming"

// Target selects instances of a service.
type Target struct {
	Service naming.ServiceKey
	IP      string
	Port    int    // 0: any
	Cluster string // empty: any
}

// targets are the targets within one service, with canonical hosts and without the service.
type targets map[Target]bool

func (ts targets) match(i *naming.Registration) bool {
	host := naming.CanonicalHost(i.IP)
	return ts[Target{IP: host, Port: i.Port, Cluster: i.Cluster}] || ts[Target{IP: host, Port: i.Port}] ||
		ts[Target{IP: host, Cluster: i.Cluster}] || ts[Target{IP: host}]
}

func byService(all []Target) map[naming.ServiceKey]targets {
	out := make(map[naming.ServiceKey]targets)
	for _, t := range all {
		if out[t.Service] == nil {
			out[t.Service] = make(targets)
		}
		out[t.Service][Target{IP: naming.CanonicalHost(t.IP), Port: t.Port, Cluster: t.Cluster}] = true
	}
	return out
}
