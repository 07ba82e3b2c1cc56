package ai

import (
	"context"
	"errors"
	"slices"

	"rollcall/internal/config/approval"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// Mode says what a write does with a name or a version that exists.
type Mode uint8

// The modes.
const (
	Release Mode = iota // adds the name or the version, and changes no version
	Create              // refuses a name that exists
	Update              // refuses a name that does not exist, and replaces a version that does
)

// part is a configuration of a server or an agent.
type part struct {
	key     naming.ServiceKey
	content Object // nil: it must not exist
	tags    string
	secret  bool // it gets the mark, which it otherwise keeps or lacks
	// keeps reports whether a stored content may stay in place of this one; nil: only an equal one may.
	keeps func(stored Object) bool
	// replaces reports whether a stored content may be overwritten; nil: any may.
	replaces func(stored Object) bool
}

// matches reports whether a stored content, which is nil if there is none, needs no write.
func (p part) matches(stored Object) bool {
	switch {
	case p.content == nil || stored == nil:
		return p.content == nil && stored == nil
	case p.keeps != nil:
		return p.keeps(stored)
	}
	return p.content.equal(stored)
}

// change is a write of one server or agent. It fails with [appconfig.ErrChanged] if another one comes in between.
type change struct {
	*Catalog
	who   Caller
	kind  kind
	entry *Entry // the state that it is based on
}

// untilUnchanged runs a change on what this node has, and again with all acknowledged writes if that was outdated.
func (c *Catalog) untilUnchanged(ctx context.Context, attempt func() error) error {
	err := attempt()
	_, again := errors.AsType[*Error](err) // the cause may be gone already
	for again || errors.Is(err, appconfig.ErrChanged) {
		if err := c.configs.Certain(ctx); err != nil {
			return err
		}
		again = false
		err = attempt()
	}
	if e, ok := errors.AsType[*approval.RequiredError](err); ok {
		e.Advice = "A server or an agent cannot be proposed: ask an administrator to exempt the groups of its " +
			"configurations with rollcall namespace set --approval-except"
	}
	return err
}

// check refuses a change before its first write.
func (ch change) check(ctx context.Context, parts []part) error {
	for _, p := range parts {
		if err := appconfig.CheckKey(p.key); err != nil {
			return err
		}
		if err := ch.who.require(access.WriteConfig, p.key, ch.entry.Name); err != nil {
			return err
		}
	}
	if ch.entry.number != 0 {
		return nil
	}
	v, err := ch.configs.Get(ctx, ch.entry.key)
	switch {
	case v == nil:
		return err
	case ch.isOwnIndex(parseStored(v.Content)):
		return appconfig.ErrChanged
	}
	return taken(ch.entry.key, ch.entry.Name)
}

// isSecretInAny reports whether a part is secret in one of the listed versions.
func (ch change) isSecretInAny(keyOf func(version string) naming.ServiceKey) bool {
	return slices.ContainsFunc(ch.entry.Versions, func(v Object) bool {
		return ch.configs.IsSecret(keyOf(v.Text("version")))
	})
}

// isOwnIndex reports whether another writer has just created the entry.
func (ch change) isOwnIndex(index Object) bool {
	e := newEntry(ch.kind, ch.entry.key, index)
	return e != nil && e.Name == ch.entry.Name
}

func taken(k naming.ServiceKey, name string) error {
	return refuse(Conflict, "the configuration %s exists, but does not describe %q. Choose another name, or roll that "+
		"configuration back if it was edited by mistake", k, name)
}

// writeParts writes some parts in their order while the index is unchanged, and returns the numbers of their versions.
func (ch change) writeParts(ctx context.Context, parts []part) (map[naming.ServiceKey]int64, error) {
	numbers := make(map[naming.ServiceKey]int64)
	w := ch.who.Author
	w.IfOthers = map[naming.ServiceKey]int64{ch.entry.key: ch.entry.number}
	for _, p := range parts {
		number, err := ch.write(ctx, p, w)
		if err != nil {
			return nil, err
		}
		numbers[p.key] = number
	}
	return numbers, nil
}

// writeIndex writes the index while it and some parts are unchanged. It returns the number of its version.
func (ch change) writeIndex(
	ctx context.Context, index Object, tags string, parts map[naming.ServiceKey]int64,
) (int64, error) {
	w := ch.who.Author
	w.IfNumber = &ch.entry.number
	w.IfOthers = parts
	return ch.write(ctx, part{key: ch.entry.key, content: index, tags: tags}, w)
}

// write returns the number of the live version afterwards; 0 if there is none.
func (ch change) write(ctx context.Context, p part, w appconfig.Write) (int64, error) {
	if p.content == nil {
		return 0, ch.configs.Remove(ctx, p.key, w)
	}
	result, err := ch.configs.Edit(ctx, p.key, w, func(present *appconfig.Config) error {
		stored := parseStored(present.Content)
		if p.matches(stored) {
			return nil
		}
		if present.Content != "" && p.replaces != nil && !p.replaces(stored) {
			return taken(p.key, ch.entry.Name)
		}
		present.Content = string(p.content.JSON())
		present.Type = "json"
		present.App = ch.entry.Name
		present.Tags = attribute.WithSecret(p.tags, p.secret || present.Marked())
		return nil
	})
	if err != nil {
		return 0, err
	}
	return result.Version.Number, nil
}

// remove writes an index that no longer lists some versions, or removes it if it is nil. Then it removes their parts.
func (ch change) remove(ctx context.Context, index Object, tags string, parts []part) error {
	if err := ch.check(ctx, parts); err != nil {
		return err
	}
	number, err := ch.writeIndex(ctx, index, tags, nil)
	if err != nil {
		return err
	}
	ch.entry = &Entry{Name: ch.entry.Name, key: ch.entry.key, number: number}
	_, err = ch.writeParts(ctx, parts)
	if errors.Is(err, appconfig.ErrChanged) { // a release may have listed them again; otherwise nobody sees them
		return nil
	}
	return err
}

// splitVersions divides the versions of an entry into those that a removal names, and the others. An empty version
// names all.
func (e *Entry) splitVersions(version string) (named []string, others []Object) {
	for _, v := range e.Versions {
		if version == "" || v.Text("version") == version {
			named = append(named, v.Text("version"))
		} else {
			others = append(others, v)
		}
	}
	return named, others
}
