package appconfig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"rollcall/naming"
)

const (
	maxReleases   = 10 // of one configuration
	maxReleaseTag = 16
	maxAddresses  = 32 << 10 // bytes
	maxLabels     = 512      // bytes
)

// Client is the reader of a configuration. It names these facts itself, so a gray release keeps no secret.
type Client struct {
	Address string // without a port
	Tag     string
	Labels  map[string]string // without the prefix that SDKs add
	Strict  bool              // it reads only gray releases, never the main content

	ID, Agent string // of its connection, and its SDK; both only describe it
	Polls     bool   // it listens with long polls
}

// Rule selects the clients of a gray release. One field is set; the zero rule is that of the main content.
type Rule struct {
	Addresses string `json:"addresses,omitempty"` // addresses and networks, separated by commas
	Tag       string `json:"tag,omitempty"`
	Labels    string `json:"labels,omitempty"` // all must match; see [LabelRule]
}

// BetaName is the name of the release for addresses.
const BetaName = "beta"

// LabelRule returns the rule for clients that have all of some labels.
func LabelRule(labels map[string]string) (Rule, error) {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		pair := key + "=" + labels[key]
		if key == "" || labels[key] == "" || strings.Contains(key, "=") || strings.ContainsFunc(pair, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
			return Rule{}, invalid("labels", "labels has %q: a label is KEY=VALUE, both not empty and without commas or blanks", naming.Clip(pair))
		}
		pairs = append(pairs, pair)
	}
	return Rule{Labels: strings.Join(pairs, ",")}, nil
}

// Name identifies a release among those of its configuration: beta, tag_TAG or label_KEY=VALUE. The first
// two are Nacos's. The main content has the empty name.
func (r Rule) Name() string {
	switch {
	case r.Addresses != "":
		return BetaName
	case r.Tag != "":
		return "tag_" + r.Tag
	case r.Labels != "":
		return "label_" + r.Labels
	}
	return ""
}

// compare orders rules by precedence: addresses, tags, more labels, fewer labels, the main content.
func (r Rule) compare(o Rule) int {
	return cmp.Or(
		cmp.Compare(min(len(o.Addresses), 1), min(len(r.Addresses), 1)),
		cmp.Compare(min(len(o.Tag), 1), min(len(r.Tag), 1)),
		cmp.Compare(min(len(o.Labels), 1), min(len(r.Labels), 1)),
		cmp.Compare(strings.Count(o.Labels, ","), strings.Count(r.Labels, ",")),
		cmp.Compare(r.Name(), o.Name()))
}

// Check refuses an invalid rule. It accepts any text as an address, as Nacos does.
func (r Rule) Check() error {
	switch {
	case r != Rule{Addresses: r.Addresses} && r != Rule{Tag: r.Tag} && r != Rule{Labels: r.Labels}:
		return invalid("rule", "the rule has more than one of addresses, tag and labels: name one kind, and make a further gray release for another")
	case len(r.Tag) > maxReleaseTag:
		return tooMuch(naming.FaultValue, naming.RuleLength, "tag", fmt.Sprint(len(r.Tag), " bytes"), maxReleaseTag)
	case strings.ContainsFunc(r.Tag, func(r rune) bool { return !nameRune(r) }):
		text := fmt.Sprintf("tag is %q: it must consist of ASCII letters, digits and the signs _ - . :", r.Tag)
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "tag", Rule: naming.RuleCharacters, Value: r.Tag, Text: text}
	case strings.ContainsFunc(r.Addresses+r.Labels, unicode.IsControl):
		return invalid("rule", "the rule is %q: it must not have control characters. Separate its members by commas", naming.Clip(r.Addresses+r.Labels))
	}
	return cmp.Or(checkText("addresses", r.Addresses, maxAddresses), checkText("labels", r.Labels, maxLabels))
}

func (c *Client) matches(r Rule) bool {
	switch {
	case r.Addresses != "":
		return c.Address != "" && listsAddress(r.Addresses, c.Address)
	case r.Tag != "":
		return c.Tag == r.Tag
	}
	for pair := range strings.SplitSeq(r.Labels, ",") {
		if key, value, _ := strings.Cut(pair, "="); pair != "" && c.Labels[key] != value {
			return false
		}
	}
	return true
}

// listsAddress reports whether a list has an address in any spelling, or a network with it.
func listsAddress(list, address string) bool {
	ip, _ := netip.ParseAddr(address)
	ip = ip.Unmap().WithZone("")
	for member := range strings.SplitSeq(list, ",") {
		switch member = strings.TrimSpace(member); {
		case member == address:
			return true
		case strings.Contains(member, "/"):
			if network, err := netip.ParsePrefix(member); err == nil && network.Contains(ip) {
				return true
			}
		default:
			if other, err := netip.ParseAddr(member); err == nil && other.Unmap() == ip {
				return true
			}
		}
	}
	return false
}

// fitRelease reduces a new version of a gray release to the fields that it keeps, and checks their number.
func (c *snapshot) fitRelease(v *Version) error {
	if v.Rule == (Rule{}) {
		return nil
	}
	if c.find(v.Rule.Name()).Number == 0 && len(c.releases()) >= maxReleases {
		text := fmt.Sprintf("%s has %d gray releases, which is the limit: promote or stop one", c.key.Name, maxReleases)
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "releases", Rule: naming.RuleCount, Detail: fmt.Sprint(maxReleases), Text: text}
	}
	main, err := c.version(c.find("").Number, false)
	if v.Config = (Config{Content: v.Content, Type: v.Type, App: v.App, DataKey: v.DataKey}); main != nil {
		v.Type = main.Type
	}
	return err
}

// Releases returns the gray releases of a configuration by precedence, without their contents.
func (s *Store) Releases(k naming.ServiceKey) ([]*Version, error) {
	return view(s, k, func(c *snapshot) (out []*Version, err error) {
		for _, l := range c.releases() {
			v, err := c.served(l, false)
			if err != nil {
				return nil, err
			}
			out = append(out, v)
		}
		return out, nil
	})
}

// Release returns the gray release with a name, with its content; nil if it is certain that there is none.
func (s *Store) Release(ctx context.Context, k naming.ServiceKey, name string) (*Version, error) {
	return s.find(ctx, k, func(c *snapshot) (*Version, error) {
		l, _ := c.release(name)
		return c.served(l, true)
	})
}

// ErrNoRelease means that a configuration has no gray release with a name. It is an [ErrMissing].
var ErrNoRelease error = noRelease{}

type noRelease struct{}

func (noRelease) Error() string { return "there is no such gray release" }
func (noRelease) Unwrap() error { return ErrMissing }

func (c *snapshot) release(name string) (live, error) {
	if l := c.find(name); name != "" && l.Number != 0 {
		return l, nil
	}
	return live{}, fmt.Errorf("%w: %q of %s", ErrNoRelease, naming.Clip(name), c.key.Name)
}

// Stop ends a gray release, so that its clients get the main content. It fails with [ErrNoRelease].
// The conditions of the write refer to the release.
func (s *Store) Stop(ctx context.Context, k naming.ServiceKey, name string, w Write) (Result, error) {
	w.Rule = ruleNamed(name)
	if w.Rule.Check() != nil {
		w.Rule = Rule{} // no release has such a name
	}
	return s.change(ctx, k, w, func(c *snapshot, _ *Version) (*Version, error) {
		l, err := c.release(name)
		return &Version{Action: Stopped, Rule: l.Rule}, err
	})
}

// ruleNamed returns some rule that has a name.
func ruleNamed(name string) Rule {
	if tag, ok := strings.CutPrefix(name, "tag_"); ok {
		return Rule{Tag: tag}
	}
	if labels, ok := strings.CutPrefix(name, "label_"); ok {
		return Rule{Labels: labels}
	}
	return Rule{Addresses: name}
}

// Promote makes the content of a gray release the main content and ends the release, in one step. It
// fails with [ErrNoRelease]. The conditions of the write refer to the main content.
func (s *Store) Promote(ctx context.Context, k naming.ServiceKey, name string, w Write) (Result, error) {
	w.Rule = Rule{}
	return s.change(ctx, k, w, func(c *snapshot, main *Version) (*Version, error) {
		l, err := c.release(name)
		if err != nil {
			return nil, err
		}
		v, err := c.version(l.Number, true)
		if err != nil {
			return nil, err
		}
		return v.republished(Promoted, main), nil
	})
}
