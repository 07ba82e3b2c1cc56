package registry

// NearLimit is a limit of which 80 % or more are used.
type NearLimit struct {
	Flag       string // such as limit-services
	Namespace  string // empty for the limit of namespaces
	Used, Most int    // of metadata in bytes
}

// Warns reports whether so much is used that operators should know.
func (l NearLimit) Warns() bool { return l.Most > 0 && float64(l.Used)/float64(l.Most) >= warningShare }

// NearLimits returns the limits that the metrics warn of. It examines no service.
func (r *Registry) NearLimits() (out []NearLimit) {
	add := func(g gauge, namespace string) {
		if l := (NearLimit{"limit-" + string(g.limit), namespace, g.used, g.most}); l.Warns() {
			out = append(out, l)
		}
	}
	_, inUse := r.index.count(scope{})
	add(gauge{limitNamespaces, inUse, r.cfg.Limits.Namespaces}, "")
	for _, namespace := range r.index.namespaceIDs() {
		held, _ := r.usage(namespace)
		for _, g := range r.cfg.Limits.gauges(held) {
			add(g, namespace)
		}
	}
	return out
}
