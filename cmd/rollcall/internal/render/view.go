package render

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/client"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// view has the inputs as one round has read them. It ends with confirm, refuse or discard.
type view struct {
	inputs   *inputs
	lists    map[naming.ServiceKey]*list
	contents map[naming.ServiceKey]client.AppConfig
	used     []string // describes each input, in the order of the template
	warnings []string
	scale    float64 // the factor for all weights
}

// list is the list of a service in one round.
type list struct {
	client.Service
	inTraffic  []*naming.Instance
	heldBefore []*naming.Instance
	shown      []Instance
}

// view begins a round.
func (in *inputs) view() *view {
	return &view{
		inputs: in, lists: make(map[naming.ServiceKey]*list), contents: make(map[naming.ServiceKey]client.AppConfig),
		scale: 1,
	}
}

// rescale gives the weights of all lists the scale that they need together, and reports whether that is a new one.
// A template can put several services into one upstream.
func (v *view) rescale() bool {
	var all []Instance
	for _, l := range v.lists {
		all = append(all, l.shown...)
	}
	scale := scaleOf(all)
	if scale == v.scale {
		return false
	}
	v.scale = scale
	for _, l := range v.lists {
		setWeights(l.shown, scale)
	}
	return true
}

// instances returns the instances in traffic. From now on, the nodes count them as held by the program.
func (v *view) instances(ctx context.Context, key naming.ServiceKey) ([]Instance, error) {
	if l := v.lists[key]; l != nil {
		return l.shown, nil
	}
	s, err := v.inputs.service(ctx, key)
	if err != nil {
		return nil, err
	}
	l := &list{heldBefore: s.held}
	// The client reports a list as held until the callback with the next list has returned, so there is no gap.
	s.use(func(newest client.Service) {
		l.Service = newest
		l.inTraffic = slices.DeleteFunc(slices.Clone(newest.Instances), func(i *naming.Instance) bool { return !traffic.Receives(i) })
		v.hold(key, union(s.held, l.inTraffic))
	})
	v.lists[key] = l
	name := v.nameOf(key)
	warn := func(text string) { v.warnings = append(v.warnings, name+": "+text) }
	l.shown = describe(withoutUnknownHosts(ctx, withValidAddress(l.inTraffic, warn), warn), warn)
	setWeights(l.shown, v.scale)
	switch len(l.shown) {
	case 0:
		warn("no instance is in traffic in the namespace " + key.Namespace)
		v.used = append(v.used, name+": no instance")
	case 1:
		v.used = append(v.used, name+": 1 instance")
	default:
		v.used = append(v.used, fmt.Sprintf("%s: %d instances", name, len(l.shown)))
	}
	return l.shown, nil
}

func (v *view) hold(key naming.ServiceKey, instances []*naming.Instance) {
	v.inputs.services[key].held = instances
	v.inputs.hooks.PassedOn(key, instances)
}

func union(a, b []*naming.Instance) []*naming.Instance {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y *naming.Instance) int { return x.Key().Compare(y.Key()) })
	return slices.CompactFunc(all, func(x, y *naming.Instance) bool { return x.Key() == y.Key() })
}

// content returns the content of a configuration.
func (v *view) content(ctx context.Context, key naming.ServiceKey) (string, error) {
	if a, ok := v.contents[key]; ok {
		return a.Content, nil
	}
	if strings.HasPrefix(key.Name, "cipher-") {
		return "", permanentError{fmt.Errorf("%s is encrypted for an SDK with a key, which render does not have: "+
			"publish the content under a data ID without the prefix cipher-", key.Name)}
	}
	c, err := v.inputs.config(ctx, key)
	if err != nil {
		return "", err
	}
	var a client.AppConfig
	c.use(func(newest client.AppConfig) { a = newest })
	if a.Content == "" {
		return "", fmt.Errorf("the configuration %s does not exist in the group %s of the namespace %s: check the name, or publish it with %s",
			key.Name, key.Group, key.Namespace, hint.Config("set", key))
	}
	v.contents[key] = a
	v.used = append(v.used, fmt.Sprintf("%s: %d bytes", v.nameOf(key), len(a.Content)))
	return a.Content, nil
}

func (v *view) nameOf(key naming.ServiceKey) string {
	if key.Group == v.inputs.cfg.Group {
		return key.Name
	}
	return key.Grouped()
}

// hasData reports whether the round has read a configuration or an instance.
func (v *view) hasData() bool {
	for _, l := range v.lists {
		if len(l.Instances) > 0 {
			return true
		}
	}
	return len(v.contents) > 0
}

// summary describes the first inputs.
func (v *view) summary() string {
	const most = 5
	if len(v.used) > most {
		return fmt.Sprintf("%s, and %d more", strings.Join(v.used[:most], ", "), len(v.used)-most)
	}
	return strings.Join(v.used, ", ")
}

// announce precedes the write. Without it, a rollback during the reload would find the previous checksum, and count as
// confirmed.
func (v *view) announce() {
	for key, a := range v.contents {
		if a.MD5() != v.inputs.configs[key].applied {
			v.inputs.hooks.AppliedConfig(key, "")
		}
	}
}

// confirm tells the server that the program has exactly these inputs.
func (v *view) confirm() {
	for key, l := range v.lists {
		v.hold(key, l.inTraffic)
		v.inputs.hooks.Applied(key, l.Instances, l.LastRefTimeMs)
	}
	for key, a := range v.contents {
		v.inputs.configs[key].applied = a.MD5()
		v.inputs.hooks.AppliedConfig(key, a.MD5())
	}
	v.dropUnused()
}

// refuse follows a failed reload. The instances stay held, because the command may have failed after the reload itself.
func (v *view) refuse() {
	for key := range v.contents {
		v.inputs.hooks.AppliedConfig(key, v.inputs.configs[key].applied)
	}
}

// discard follows a round that has written nothing.
func (v *view) discard() {
	v.refuse()
	for key, l := range v.lists {
		v.hold(key, l.heldBefore)
	}
}

// dropUnused ends the subscriptions that this round has not used.
func (v *view) dropUnused() {
	maps.DeleteFunc(v.inputs.services, func(key naming.ServiceKey, s *service) bool {
		_, used := v.lists[key]
		if !used {
			s.close()
		}
		return !used
	})
	maps.DeleteFunc(v.inputs.configs, func(key naming.ServiceKey, c *config) bool {
		_, used := v.contents[key]
		if !used {
			c.close()
		}
		return !used
	})
}
