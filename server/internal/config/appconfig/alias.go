package appconfig

import (
	"cmp"
	"context"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// aliasNote begins the note of a version that was published with [Write.Alias]. The alias follows.
const aliasNote = "grayName="

// AliasOf returns the name that a client of Nacos has given to a release for labels; empty if there is none.
// A later version without an alias inherits it, for as long as the history has the one with the alias.
func AliasOf(v *Version, history []*Version) string {
	for ; v != nil && v.Rule.Labels != ""; v = versionIn(history, v.Replaces) {
		if alias, ok := strings.CutPrefix(v.Note, aliasNote); ok {
			return alias
		}
	}
	return ""
}

// AuthorsNote returns the note of a version, unless it only has the alias.
func (v *Version) AuthorsNote() string {
	if v.Rule.Labels != "" && strings.HasPrefix(v.Note, aliasNote) {
		return ""
	}
	return v.Note
}

// Aliased is a live gray release.
type Aliased struct {
	Rule  Rule
	Alias string // see [AliasOf]
}

// Is reports whether a name is that of the rule, or the alias.
func (a Aliased) Is(name string) bool {
	return name != "" && (name == a.Alias || gray.Canonical(name) == a.Rule.Name())
}

// Aliases returns the gray releases of a configuration by precedence. It has every acknowledged write as long as
// the leader answers.
func (s *Store) Aliases(ctx context.Context, k naming.ServiceKey) ([]Aliased, error) {
	uncertain := s.certain(ctx)
	all, err := view(s, k, (*snapshot).aliases)
	if err == nil && len(all) == 0 {
		err = uncertain
	}
	return all, err
}

func (c *snapshot) aliases() (all []Aliased, err error) {
	history, err := c.history()
	for _, l := range c.releases() {
		all = append(all, Aliased{l.Rule, AliasOf(versionIn(history, l.Number), history)})
	}
	return all, err
}

// noteAlias makes the alias of a write its note, unless it is the name of the rule. It refuses an author's note in
// that form, which would name the release without the checks of an alias.
func (w *Write) noteAlias() error {
	if w.Rule.Labels != "" && strings.HasPrefix(w.Note, aliasNote) {
		return invalidValue("note", "is %q: the note of a release for labels must not begin with %s, which marks the "+
			"name that a client of Nacos has given to it. Choose another note", naming.Clip(w.Note), aliasNote)
	}
	if w.Alias != "" && !(Aliased{Rule: w.Rule}).Is(w.Alias) {
		w.Note = aliasNote + w.Alias
	}
	return nil
}

// checkAlias refuses a publication with an alias that would have another effect in Nacos. There the name identifies
// a release and decides its precedence; here the rule does both.
func (c *snapshot) checkAlias(w Write) error {
	if w.Alias == "" {
		return nil
	}
	all, err := c.aliases()
	if err != nil {
		return err
	}
	isNew := c.Live.Find(w.Rule.Name()).Number == 0
	for _, other := range all {
		switch named := other.Is(w.Alias); {
		case named && other.Rule != w.Rule:
			return invalidValue("grayName", "is %q, which is the gray release %s: the rule of a release cannot change. "+
				"Stop it first, or publish the new rule under another grayName", w.Alias, other.Rule.Name())
		case !named && other.Rule == w.Rule:
			return invalidValue("grayName", "is %q, but this rule has a gray release already: a rule can have only one. "+
				"Change that release with grayName=%s, or stop it first", w.Alias, other.Name())
		}
	}
	if !isNew || (Aliased{Rule: w.Rule}).Is(w.Alias) {
		return nil
	}
	return checkPrecedence(Aliased{w.Rule, w.Alias}, all)
}

// Name returns the alias, or else the name of the rule.
func (a Aliased) Name() string { return cmp.Or(a.Alias, a.Rule.Name()) }

// checkPrecedence refuses a new release if a client that also matches another one would get the wrong one by the
// order of their aliases.
func checkPrecedence(next Aliased, all []Aliased) error {
	for _, other := range all {
		first := next.Rule.Compare(other.Rule) < 0
		if other.Alias == "" || !next.Rule.SharesClients(other.Rule) || first == (next.Alias < other.Alias) {
			continue
		}
		winner, side := other.Rule, "after"
		if first {
			winner, side = next.Rule, "before"
		}
		return invalidValue("grayName", "is %q, but a client that also matches the gray release %q would get %s: "+
			"precedence follows the labels, not the names. Choose a grayName that sorts %s %q, or a rule that "+
			"excludes those clients", next.Alias, other.Alias, winner.Name(), side, other.Alias)
	}
	return nil
}
