package render

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/client"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// view has the inputs as one round has read them. It ends with confirm, refuse or discard.
type view struct {
	inputs   *inputs
	lists    map[naming.ServiceKey]*list
	contents map[naming.ServiceKey]client.AppConfig
	listings map[naming.ServiceKey][]string // by pattern
	used     []input                        // in the order of the template
	warnings []string
	scale    float64 // the factor for all weights
	isClosed bool    // it reads no further input
}

var errClosed = errors.New("the round has not read this input")

// list is the list of a service in one round.
type list struct {
	client.Service
	inTraffic  []*naming.Instance
	heldBefore []*naming.Instance
	usable     []*naming.Instance // those in traffic that a proxy accepts
	shown      []Instance         // for each usable one
	isSelected []bool             // likewise: a call of the template has got it
	selections []applied.Selection
}

// input describes an input for people.
type input struct {
	name, amount string
	list         *list // its amount depends on all calls of the template; nil for other inputs
}

// view begins a round.
func (in *inputs) view() *view {
	return &view{
		inputs: in, lists: make(map[naming.ServiceKey]*list), contents: make(map[naming.ServiceKey]client.AppConfig),
		listings: make(map[naming.ServiceKey][]string), scale: 1,
	}
}

// rescale gives the weights of all lists the scale that they need together, and reports whether that is a new one.
// A template can put several services into one upstream.
func (v *view) rescale() bool {
	var all []Instance
	for _, l := range v.lists {
		all = append(all, l.selected()...)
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

// list returns the list of a service. From now on, the nodes count its instances as held by the program.
func (v *view) list(ctx context.Context, key naming.ServiceKey) (*list, error) {
	if l := v.lists[key]; l != nil {
		return l, nil
	}
	if v.isClosed {
		return nil, errClosed
	}
	s, err := v.inputs.service(ctx, key)
	if err != nil {
		return nil, err
	}
	l := &list{heldBefore: s.held}
	// The client reports a list as held until the callback with the next list has returned, so there is no gap.
	s.use(func(newest client.Service) {
		l.Service = newest
		isOut := func(i *naming.Instance) bool { return !traffic.Receives(i.Pack()) }
		l.inTraffic = slices.DeleteFunc(slices.Clone(newest.Instances), isOut)
		v.holdAlso(key, l.inTraffic)
	})
	v.lists[key] = l
	name := v.nameOf(key)
	warn := func(text string) { v.warnings = append(v.warnings, name+": "+text) }
	l.show(withoutUnknownHosts(ctx, withValidAddress(l.inTraffic, warn), warn), v.scale, warn)
	v.used = append(v.used, input{name: name, list: l})

	known := len(l.Instances) > 0
	if !known {
		if known, err = v.inputs.exists(ctx, key); err != nil {
			return nil, err
		}
	}
	v.inputs.known[key] = known
	if !known {
		warn("the namespace " + key.Namespace + " has no such service, so its list is empty")
	} else if len(l.shown) == 0 {
		warn("no instance is in traffic in the namespace " + key.Namespace)
	}
	return l, nil
}

// show sets the instances that the template can get.
func (l *list) show(usable []*naming.Instance, scale float64, warn func(string)) {
	l.usable = usable
	l.shown = describe(usable, warn)
	l.isSelected = make([]bool, len(usable))
	setWeights(l.shown, scale)
}

// warnOfWeights names the services whose shares suffer from the common scale.
func (v *view) warnOfWeights() {
	for key, l := range v.lists {
		if isDistorted(l.selected()) {
			v.warnings = append(v.warnings, v.nameOf(key)+": its weights are rounded too coarsely, because another "+
				"instance in the file has a much larger one; give the services similar weights, or separate files")
		}
	}
}

// holdAlso adds instances to those that the program may have. While reloads fail, they accumulate. Beyond what a report
// can name, the program counts as having any instance until its next reload, and nothing more is remembered.
func (v *view) holdAlso(key naming.ServiceKey, instances []*naming.Instance) {
	held := union(v.inputs.services[key].held, instances)
	if len(held)-len(instances) > applied.MaxKept {
		v.inputs.hooks.Unapplied(key)
		held = instances
	}
	v.hold(key, held)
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
	if v.isClosed {
		return "", errClosed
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
	v.used = append(v.used, input{name: v.nameOf(key), amount: counted(len(a.Content), "byte")})
	return a.Content, nil
}

func (v *view) nameOf(key naming.ServiceKey) string {
	if key.Group == v.inputs.cfg.Group {
		return key.Name
	}
	return key.Grouped()
}

// summary describes the first inputs.
func (v *view) summary() string {
	var parts []string
	for _, in := range v.used {
		if in.list != nil {
			in.amount = counted(len(in.list.selected()), "instance")
		}
		parts = append(parts, in.name+": "+in.amount)
	}
	return shortList(parts)
}

func counted(count int, noun string) string {
	switch count {
	case 0:
		return "no " + noun
	case 1:
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", count, noun)
}

func shortList(parts []string) string {
	const most = 5
	if len(parts) > most {
		return fmt.Sprintf("%s, and %d more", strings.Join(parts[:most], ", "), len(parts)-most)
	}
	return strings.Join(parts, ", ")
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
	// Listed services can come and go while reloads fail, and each would keep its subscription for ever.
	if len(v.inputs.services)-len(v.lists) > applied.MaxKept {
		v.dropUnused()
	}
}

// discard follows a round that has written nothing.
func (v *view) discard() {
	for key, l := range v.lists {
		v.hold(key, l.heldBefore)
	}
	v.refuse()
}

// dropUnused ends the subscriptions that this round has not used.
func (v *view) dropUnused() {
	dropUnused(v.inputs.services, v.lists)
	dropUnused(v.inputs.configs, v.contents)
	dropUnused(v.inputs.listings, v.listings)
	maps.DeleteFunc(v.inputs.known, func(key naming.ServiceKey, _ bool) bool { return v.lists[key] == nil })
}

func dropUnused[S interface{ end() }, U any](subscribed map[naming.ServiceKey]S, used map[naming.ServiceKey]U) {
	for key, s := range subscribed {
		if _, isUsed := used[key]; !isUsed {
			s.end()
			delete(subscribed, key)
		}
	}
}
