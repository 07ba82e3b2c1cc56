package registry

import (
	"iter"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/naming"
)

// Search returns the sorted keys of the services that match. The caller may keep the slice.
func (r *Registry) Search(q naming.Search) []naming.ServiceKey {
	var out []naming.ServiceKey
	fits := searchFilter(q)
	for e := range r.index.entries(scope{namespace: q.Namespace}) {
		hidden := q.NotEmpty && e.states.has(stateEmpty)
		if !hidden && fits.Shows(e.key()) {
			out = append(out, e.key())
		}
	}
	return out
}

// ServicesFrom iterates over the sorted services of all namespaces that fit, from a key on. That key is among them even if
// it is no longer listed.
func (r *Registry) ServicesFrom(first naming.ServiceKey, fits func(naming.ServiceKey) bool) iter.Seq[naming.ServiceKey] {
	return func(yield func(naming.ServiceKey) bool) {
		if first.Name != "" && fits(first) && !yield(first) {
			return
		}
		for e := range r.index.scan(r.index.all, scope{}, first) {
			if fits(e.key()) && !yield(e.key()) {
				return
			}
		}
	}
}

// SearchPage returns one page of [Registry.Search], and the number of all matches. The first page
// has the number 1.
func (r *Registry) SearchPage(q naming.Search, no, size int64) (keys []naming.ServiceKey, count int) {
	return r.numberedPage(scope{namespace: q.Namespace}, q.NotEmpty, searchFilter(q), no, size)
}

// searchFilter returns the services that a search may show and whose names have its texts.
func searchFilter(q naming.Search) naming.Visibility {
	name, group := strings.TrimSpace(q.Name), strings.TrimSpace(q.Group)
	if name == "" && group == "" {
		return q.Visible
	}
	return q.Visible.Narrow(func(k naming.ServiceKey) bool {
		return strings.Contains(k.Name, name) && strings.Contains(k.Group, group)
	})
}

// ServicePage returns a page of the sorted names of a group's services, and the number of all
// of them. The first page has the number 1; a page after the last one is empty. A selector
// filters services by metadata; the error is of FaultSelector if its syntax is wrong. Services that
// are not visible do not count.
func (r *Registry) ServicePage(
	namespace, group, selector string, no, size int64, visible naming.Visibility,
) (names []string, count int, err error) {
	fits, err := r.selected(selector)
	if err != nil || group == "" {
		return nil, 0, err
	}
	keys, count := r.numberedPage(scope{namespace, group}, false, visible.Narrow(fits), no, size)
	for _, k := range keys {
		names = append(names, k.Name)
	}
	return names, count, nil
}

// numberedPage returns a page of a scope and the number of all matches. Without a filter the index
// knows that number, and the scan ends with the page.
func (r *Registry) numberedPage(
	s scope, notEmpty bool, fits naming.Visibility, no, size int64,
) (keys []naming.ServiceKey, count int) {
	t, _ := r.index.count(s)
	known := t[stateListed]
	if notEmpty {
		known -= t[stateEmpty]
	}
	skipped := max(no, 1) - 1 // pages
	emptyPage := size <= 0 || known == 0 || int64(known-1)/size < skipped
	if fits.ShowsAll() && emptyPage {
		return nil, known
	}
	for e := range r.index.entries(s) {
		hidden := notEmpty && e.states.has(stateEmpty)
		if hidden || !fits.Shows(e.key()) {
			continue
		}
		if size > 0 && int64(count)/size == skipped {
			keys = append(keys, e.key())
		}
		count++
		pageComplete := int64(len(keys)) == size || count == known
		if fits.ShowsAll() && pageComplete {
			return keys, known
		}
	}
	return keys, count
}

// InstancesOfHost returns the published instances at a host, in every spelling of it, sorted by
// service. Port 0 stands for any port, and an empty namespace for all.
// It scans the instances of the namespace without copying them.
func (r *Registry) InstancesOfHost(namespace, ip string, port int, visible naming.Visibility) []consistency.Datum {
	return r.InstancesWhere(namespace, atHost(ip, port), visible)
}

// InstancesWhere is [Registry.InstancesOfHost] for any condition.
func (r *Registry) InstancesWhere(
	namespace string, at func(*naming.Registration) bool, visible naming.Visibility,
) []consistency.Datum {
	var out []consistency.Datum
	for e := range r.index.entries(scope{namespace: namespace}) {
		if found := r.router.Matching(e.key(), at); found != nil && visible.Shows(e.key()) {
			out = append(out, found...)
		}
	}
	return out
}

func atHost(ip string, port int) func(*naming.Registration) bool {
	return func(i *naming.Registration) bool { return (port == 0 || i.Port == port) && naming.SameHost(i.IP, ip) }
}

// textFilter returns the filter for the search of [api.ServicesQuery]; nil for a blank text. A text
// can have several meanings: names may contain dots, colons and equals signs.
func (r *Registry) textFilter(text string) func(naming.ServiceKey) bool {
	if text = strings.TrimSpace(text); text == "" {
		return nil
	}
	part := strings.ToLower(text)
	key, value, isEntry := strings.Cut(text, "=")
	at := atAddress(text)
	isWord := naming.IsHostName(text)
	return func(k naming.ServiceKey) bool {
		if strings.Contains(strings.ToLower(k.Grouped()), part) {
			return true
		}
		if isEntry && r.hasMetadata(k, key, value) {
			return true
		}
		if at == nil {
			return false
		}
		// Every word could be a host name, but few instances have one.
		if st, _ := r.router.Stat(k); isWord && st.Named == 0 {
			return false
		}
		return r.hasInstance(k, at)
	}
}

// atAddress returns the filter for the instances at "host" or "host:port"; nil if the text is neither.
// An IPv6 address without brackets can be both.
func atAddress(text string) func(*naming.Registration) bool {
	var meanings []func(*naming.Registration) bool
	if naming.CheckIP(text) == nil {
		meanings = append(meanings, atHost(text, 0))
	}
	if colon := strings.LastIndexByte(text, ':'); colon > 0 {
		if port, err := naming.ParsePort(text[colon+1:]); err == nil && port > 0 {
			meanings = append(meanings, atHost(text[:colon], port))
		}
	}
	if meanings == nil {
		return nil
	}
	return func(i *naming.Registration) bool {
		return slices.ContainsFunc(meanings, func(at func(*naming.Registration) bool) bool { return at(i) })
	}
}

// hasMetadata reports whether a service or one of its effective instances has an entry of metadata.
func (r *Registry) hasMetadata(k naming.ServiceKey, key, value string) bool {
	in := func(metadata naming.Metadata) bool {
		found, ok := metadata.Lookup(key)
		return ok && found == value
	}
	inInstance := func(i *naming.Registration) bool { return in(i.Metadata) }
	switch st, _ := r.router.Stat(k); {
	case st.Settings != nil && in(naming.MetadataOf(st.Settings.Metadata)):
		return true
	case st.Overrides > 0:
		s, _ := r.router.Service(k)
		return slices.ContainsFunc(s.Effective(), inInstance)
	}
	return r.hasInstance(k, inInstance)
}

// hasInstance reports whether a published instance fits. It copies and sorts none.
func (r *Registry) hasInstance(k naming.ServiceKey, fits func(*naming.Registration) bool) (found bool) {
	r.router.Matching(k, func(i *naming.Registration) bool {
		found = found || fits(i)
		return false
	})
	return found
}
