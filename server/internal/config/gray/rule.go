// Package gray chooses the content of a configuration that a client gets: that of the first gray release
// whose rule it matches, or else the main content. Reads and listeners both ask [Set.Choose]. If they chose
// differently, a client would ask for ever.
package gray

import (
	"cmp"
	"slices"
	"strings"
)

// Client is the reader of a configuration. It names these facts itself, so a gray release keeps no secret.
type Client struct {
	Address string // without a port
	Tag     string
	Labels  map[string]string // without the prefix that SDKs add
	Strict  bool              // it reads only gray releases, never the main content

	ID, Agent, App string // of its connection, its SDK and its application; they only describe it
	Self           string // see push.Client
	Polls          bool   // it listens with long polls
}

// Rule selects the clients of a gray release. One field is set; the zero rule is that of the main content.
type Rule struct {
	Addresses string `json:"addresses,omitempty"` // addresses and networks, separated by commas
	Tag       string `json:"tag,omitempty"`
	Labels    string `json:"labels,omitempty"` // KEY=VALUE, sorted and separated by commas; all must match
}

// BetaName is the name of the release for addresses.
const BetaName = "beta"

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

// Compare orders rules by precedence: addresses, tags, more labels, fewer labels, the main content.
func (r Rule) Compare(o Rule) int {
	return cmp.Or(
		cmp.Compare(min(len(o.Addresses), 1), min(len(r.Addresses), 1)),
		cmp.Compare(min(len(o.Tag), 1), min(len(r.Tag), 1)),
		cmp.Compare(min(len(o.Labels), 1), min(len(r.Labels), 1)),
		cmp.Compare(strings.Count(o.Labels, ","), strings.Count(r.Labels, ",")),
		cmp.Compare(r.Name(), o.Name()))
}

// SharesClients reports whether a client can match two rules for labels: no key has different values in them.
func (r Rule) SharesClients(o Rule) bool {
	values := make(map[string]string)
	for pair := range strings.SplitSeq(r.Labels+","+o.Labels, ",") {
		key, value, _ := strings.Cut(pair, "=")
		if first, ok := values[key]; ok && first != value {
			return false
		}
		values[key] = value
	}
	return true
}

// Named returns some rule that has a name.
func Named(name string) Rule {
	if tag, ok := strings.CutPrefix(name, "tag_"); ok {
		return Rule{Tag: tag}
	}
	if labels, ok := strings.CutPrefix(name, "label_"); ok {
		return Rule{Labels: labels}
	}
	return Rule{Addresses: name}
}

// Canonical returns the name of a release with its labels in the order of [Rule.Name].
func Canonical(name string) string {
	labels := Named(name).Labels
	if labels == "" {
		return name
	}
	key := func(pair string) string { k, _, _ := strings.Cut(pair, "="); return k }
	pairs := slices.SortedFunc(strings.SplitSeq(labels, ","), func(a, b string) int { return cmp.Compare(key(a), key(b)) })
	return Rule{Labels: strings.Join(pairs, ",")}.Name()
}

func (c *Client) matches(l Live) bool {
	r := l.Rule
	switch {
	case r.Addresses != "":
		return c.Address != "" && l.parsedAddresses().has(c.Address)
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
