package events

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// filter selects events. Nodes exchange it.
type filter struct {
	Service naming.ServiceKey `json:"service"` // an empty part matches all
	Hosts   []host            `json:"hosts"`   // the readings of an address
	Kinds   []api.EventKind   `json:"kinds"`
	Actor   string            `json:"actor"`
	Since   int64             `json:"since"`
	Until   int64             `json:"until"` // inclusive
	// Only are the services that the caller may see; nil: all, and the events of nodes.
	Only []naming.ServiceKey `json:"only"`
	// DataID is a configuration in the namespace and the group of Service, or [api.AllConfigs].
	DataID string `json:"dataId"`
	// OnlyConfigs are the configurations that the caller may see; nil: all.
	OnlyConfigs []naming.ServiceKey `json:"onlyConfigs"`
}

// host is an ip in its canonical spelling, with a port or none.
type host struct {
	IP   string `json:"ip"`
	Port string `json:"port"`
}

func invalid(rule naming.Rule, field, hint, format string, args ...any) error {
	return &api.Error{Code: api.CodeInvalid, Text: fmt.Sprintf(format, args...), Hint: hint, Reason: string(rule), Field: field}
}

// filterOf validates a query.
func filterOf(q api.EventQuery) (f filter, err error) {
	f = filter{
		Service: q.ServiceKey(), Actor: q.Actor, DataID: q.DataID,
		Since: nanoseconds(q.Since, 0), Until: nanoseconds(q.Until, math.MaxInt64-1),
	}
	complete := naming.ServiceKey{Namespace: cmp.Or(q.Namespace, naming.DefaultNamespace), Group: cmp.Or(q.Group, naming.DefaultGroup), Name: cmp.Or(q.Service, "any")}
	if err := naming.CheckKey(complete); err != nil {
		return f, err
	}
	if err := naming.CheckPattern("q", q.Text); err != nil {
		return f, err
	}
	switch {
	case q.Service != "" && q.DataID != "":
		return f, invalid(naming.RuleConflict, "dataId", "send one of them", "the parameters service and dataId exclude each other")
	case q.Service != "":
		f.Service = complete
	case q.DataID != "" && q.DataID != api.AllConfigs:
		f.Service.Namespace, f.Service.Group, complete.Name = complete.Namespace, complete.Group, q.DataID
		if err := appconfig.CheckKey(complete); err != nil {
			return f, err
		}
	}
	if f.Since > f.Until {
		return f, invalid(naming.RuleConflict, "since", "swap them",
			"parameter since is %s: it is after until, %s", q.Since.Format(time.RFC3339), q.Until.Format(time.RFC3339))
	}
	if f.Kinds, err = parseKinds(q.Kind); err != nil {
		return f, err
	}
	f.Hosts, err = parseAddress(q.Address)
	return f, err
}

// nanoseconds converts a time of any year. The zero time gives unset.
func nanoseconds(t time.Time, unset int64) int64 {
	switch {
	case t.IsZero():
		return unset
	case t.Year() > 2200:
		return math.MaxInt64 - 1
	case t.Unix() < 0:
		return 0
	}
	return t.UnixNano()
}

func parseKinds(list string) (kinds []api.EventKind, err error) {
	if list == "" {
		return nil, nil
	}
	known := api.EventKinds()
	for text := range strings.SplitSeq(list, ",") {
		kind := api.EventKind(strings.TrimSpace(text))
		if !slices.Contains(known, kind) {
			return nil, invalid(naming.RuleFormat, "kind", "the kinds are "+strings.Trim(fmt.Sprint(known), "[]"),
				"parameter kind has the unknown kind %q", naming.Clip(text))
		}
		if !slices.Contains(kinds, kind) { // each event is compared with the list
			kinds = append(kinds, kind)
		}
	}
	return kinds, nil
}

// parseAddress reads ip or ip:port. An IPv6 address without brackets can be both.
func parseAddress(text string) (readings []host, err error) {
	if text == "" {
		return nil, nil
	}
	if naming.CheckIP(text) == nil {
		readings = append(readings, host{IP: naming.CanonicalHost(text)})
	}
	if ip, port, ok := strings.CutLast(text, ":"); ok && naming.CheckIP(ip) == nil {
		if n, err := naming.ParsePort(port); err == nil {
			readings = append(readings, host{naming.CanonicalHost(ip), strconv.Itoa(n)})
		}
	}
	if readings == nil {
		return nil, invalid(naming.RuleFormat, "address", "write it like 10.0.0.7, 10.0.0.7:8080 or [fd00::7]:8080",
			"parameter address is %q: it must be ip or ip:port", naming.Clip(text))
	}
	return readings, nil
}

// matcher returns the test for all conditions but the times; nil: there are none.
func (f *filter) matcher() func(*entry) bool {
	if f.Service == (naming.ServiceKey{}) && f.Hosts == nil && f.Kinds == nil && f.Actor == "" && f.Only == nil && f.DataID == "" && f.OnlyConfigs == nil {
		return nil
	}
	prefix := ""
	if f.Service.Name != "" {
		prefix = f.Service.Namespace + separator + f.Service.Group + separator + f.Service.Name + separator
	}
	services, configs := among(f.Only), among(f.OnlyConfigs)
	var e api.Event
	return func(x *entry) bool {
		if !strings.HasPrefix(string(x.facts), prefix) {
			return false
		}
		if x.facts.unpack(&e); e.DataID != "" {
			return configs(configOf(&e)) && f.matches(&e)
		}
		return services(serviceOf(&e)) && f.matches(&e)
	}
}

// among returns the test for the members of a list; nil has all.
func among(keys []naming.ServiceKey) func(naming.ServiceKey) bool {
	set := make(map[naming.ServiceKey]bool, len(keys))
	for _, k := range keys {
		set[k] = true
	}
	return func(k naming.ServiceKey) bool { return keys == nil || set[k] }
}

func serviceOf(e *api.Event) naming.ServiceKey {
	return naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.Service}
}

func (f *filter) matches(e *api.Event) bool {
	return cmp.Or(f.Service.Namespace, e.Namespace) == e.Namespace && cmp.Or(f.Service.Group, e.Group) == e.Group &&
		(f.Kinds == nil || slices.Contains(f.Kinds, e.Kind)) && f.matchesActor(e.Actor) && f.matchesAddress(e.Address) &&
		(f.DataID == "" || f.DataID == e.DataID || f.DataID == api.AllConfigs && e.DataID != "")
}

func (f *filter) matchesActor(actor string) bool {
	if f.Actor == "" || f.Actor == actor {
		return true
	}
	n := strings.LastIndexByte(actor, '@')
	return n >= 0 && (f.Actor == actor[:n] || f.Actor == actor[n+1:])
}

func (f *filter) matchesAddress(address string) bool {
	if f.Hosts == nil {
		return true
	}
	ip, port, _ := strings.CutLast(address, ":")
	return slices.ContainsFunc(f.Hosts, func(h host) bool {
		return (h.Port == "" || h.Port == port) && (h.IP == ip || h.IP == naming.CanonicalHost(ip))
	})
}
