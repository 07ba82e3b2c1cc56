package appconfig

import (
	"cmp"
	"context"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// aliasNote begins the note in which 0.7.0 stores an alias. The alias follows.
const aliasNote = "grayName="

// AliasOf returns the name that a client of Nacos has given to a release for labels; empty if there is none.
func AliasOf(v *Version, history []*Version) string {
	alias, _ := findAlias(v, history)
	return alias
}

// findAlias is [AliasOf]. A version of 0.7.0 inherits the alias of the one that it replaces, so the alias is lost if
// the history lacks that.
func findAlias(v *Version, history []*Version) (alias string, lost bool) {
	for ; v != nil; v = versionIn(history, v.Replaces) {
		if v.Alias != nil {
			return *v.Alias, false
		}
		if v.Rule.Labels == "" || v.Replaces == 0 {
			return "", false
		}
	}
	return "", true
}

// setAlias gives the next version of a release for labels the alias of the write, or else that of the release.
func (d *draft) setAlias(w Write) error {
	if d.next.Rule.Labels == "" {
		return nil
	}
	if w.Alias != "" && !(Aliased{Rule: w.Rule}).Is(w.Alias) {
		d.next.Alias = &w.Alias
		return nil
	}
	history, err := d.base.history()
	d.next.Alias = new(AliasOf(d.present, history))
	return err
}

// storedNote returns the note for the record of a version. An empty one repeats the alias, so that nodes of 0.7.0 know
// the name during a rolling upgrade.
func (v *Version) storedNote() string {
	if v.Note == "" && v.OwnAlias() != "" {
		return aliasNote + v.OwnAlias()
	}
	return v.Note
}

// readStoredNote undoes [Version.storedNote], and takes the alias of a version of 0.7.0 from its note.
func (v *Version) readStoredNote() {
	alias, found := strings.CutPrefix(v.Note, aliasNote)
	switch {
	case !found || v.Rule.Labels == "":
	case v.Alias == nil:
		v.Alias = &alias
	case *v.Alias == alias:
		v.Note = ""
	}
}

// OwnAlias is [AliasOf] without a history. It is empty for a version of 0.7.0 that has only inherited its alias.
func (v *Version) OwnAlias() string { return *cmp.Or(v.Alias, new(string)) }

// Aliased is a live gray release.
type Aliased struct {
	Rule  Rule
	Alias string // see [AliasOf]
	// AliasLost means that the release may have had an alias in a version that 0.7.0 has dropped.
	AliasLost bool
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
		alias, lost := findAlias(versionIn(history, l.Number), history)
		all = append(all, Aliased{Rule: l.Rule, Alias: alias, AliasLost: lost})
	}
	return all, err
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
	return checkPrecedence(Aliased{Rule: w.Rule, Alias: w.Alias}, all)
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
