package ai

import (
	"context"
	"maps"
	"slices"
	"sort"
	"sync"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// indexes has the decoded indexes of one kind on this node. The data ID of a server does not tell its name, so a
// lookup would otherwise read them all.
type indexes struct {
	configs *appconfig.Store
	kind    kind
	stale   staleKeys

	mu     sync.Mutex
	sorted []*Entry // replaced, never modified
}

// staleKeys has the indexes that have changed since they were decoded. It has its own lock, so that the state machine
// never waits for a decoding.
type staleKeys struct {
	mu   sync.Mutex
	keys map[naming.ServiceKey]bool // nil: all
}

// changed notes a change of a configuration, or of all if the key is zero.
func (x *indexes) changed(k naming.ServiceKey) {
	all := k == naming.ServiceKey{}
	k, concerned := x.kind.dependent(k)
	if !all && !concerned {
		return
	}
	x.stale.mu.Lock()
	defer x.stale.mu.Unlock()
	if all {
		x.stale.keys = nil
	} else if x.stale.keys != nil {
		x.stale.keys[k] = true
	}
}

// take empties the set, and returns its keys or that all are stale.
func (s *staleKeys) take() (keys map[naming.ServiceKey]bool, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keys != nil && len(s.keys) == 0 {
		return nil, false
	}
	keys = s.keys
	s.keys = make(map[naming.ServiceKey]bool)
	return keys, keys == nil
}

// current returns the entries with every change that this node has applied.
func (x *indexes) current(ctx context.Context) ([]*Entry, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	stale, all := x.stale.take()
	var err error
	if all {
		err = x.loadLocked(ctx)
	} else if len(stale) > 0 {
		kept := slices.DeleteFunc(slices.Clone(x.sorted), func(e *Entry) bool { return stale[e.key] })
		err = x.decodeLocked(ctx, kept, slices.Collect(maps.Keys(stale)))
	}
	if err != nil {
		x.changed(naming.ServiceKey{})
		return nil, err
	}
	return x.sorted, nil
}

func (x *indexes) loadLocked(ctx context.Context) error {
	inGroup := naming.VisibleIf(func(k naming.ServiceKey) bool { return k.Group == x.kind.group() })
	keys, err := x.configs.Keys(ctx, appconfig.Filter{Visible: inGroup})
	if err != nil {
		return err
	}
	return x.decodeLocked(ctx, nil, keys)
}

// decodeLocked replaces the entries with some that it keeps, and those of some keys.
func (x *indexes) decodeLocked(ctx context.Context, entries []*Entry, keys []naming.ServiceKey) error {
	for _, k := range keys {
		if !x.isLive(k) {
			continue
		}
		e, err := x.decode(ctx, k)
		if err != nil {
			return err
		}
		if e == nil {
			continue
		}
		if e.Encoded, err = x.encodeRow(ctx, e); err != nil {
			return err
		}
		entries = append(entries, e)
	}
	slices.SortFunc(entries, (*Entry).compare)
	x.sorted = entries
	return nil
}

// isLive reports whether this node can read a configuration. Get would ask the leader about a removed one. The store
// reports one that it cannot read as a problem.
func (x *indexes) isLive(k naming.ServiceKey) bool {
	live, _, _ := x.configs.Live(k)
	return live.Find("").Number != 0
}

func (x *indexes) encodeRow(ctx context.Context, e *Entry) (_ []byte, err error) {
	row := x.kind.row(e, func(k naming.ServiceKey) Object {
		if !x.isLive(k) || x.configs.IsSecret(k) {
			return nil
		}
		var v *appconfig.Version
		if v, err = x.configs.Get(ctx, k); v == nil {
			return nil
		}
		return parseStored(v.Content)
	})
	return row.JSON(), err
}

// decode reads an index from the store; nil if the configuration is none.
func (x *indexes) decode(ctx context.Context, k naming.ServiceKey) (*Entry, error) {
	v, err := x.configs.Get(ctx, k)
	if v == nil {
		return nil, err
	}
	e := newEntry(x.kind, k, parseStored(v.Content))
	if e != nil {
		e.number = v.Number
		e.createdMs = v.CreatedMs
	}
	return e, nil
}

func inNamespace(sorted []*Entry, namespace string) []*Entry {
	first := sort.Search(len(sorted), func(n int) bool { return sorted[n].Namespace >= namespace })
	end := sort.Search(len(sorted), func(n int) bool { return sorted[n].Namespace > namespace })
	return sorted[first:end]
}

// local returns the entry that this node has for a name; nil if it has none.
func (x *indexes) local(ctx context.Context, namespace, name string) (*Entry, error) {
	all, err := x.current(ctx)
	n, found := slices.BinarySearchFunc(all, name, func(e *Entry, name string) int {
		return e.compareName(namespace, name)
	})
	if !found {
		return nil, err
	}
	return all[n], nil
}

// newest is local that asks the leader before it returns no entry, or one that lacks a version. The version may be
// empty.
func (x *indexes) newest(ctx context.Context, namespace, name, version string) (*Entry, error) {
	e, err := x.local(ctx, namespace, name)
	complete := e != nil && (version == "" || e.Version(version) != nil)
	if complete || err != nil {
		return e, err
	}
	if err := x.configs.Certain(ctx); err != nil {
		return nil, err
	}
	return x.local(ctx, namespace, name)
}

// permitted is newest for a caller with a permission for the index. An entry without versions stands for a missing
// one. Only a caller who could see a name learns that it is missing.
func (x *indexes) permitted(
	ctx context.Context, who Caller, p access.Permission, namespace, name, version string,
) (*Entry, error) {
	if err := naming.CheckNamespace(namespace); err != nil {
		return nil, err
	}
	e, err := x.newest(ctx, namespace, name, version)
	if err != nil {
		return nil, err
	}
	if e == nil {
		e = &Entry{Namespace: namespace, Name: name, key: x.kind.defaultKey(namespace, name)}
	}
	return e, who.require(p, e.key, name)
}

// find returns an entry that the caller may read, and one of its versions. An empty version selects the latest one.
func (x *indexes) find(ctx context.Context, who Caller, namespace, name, version string) (*Entry, string, error) {
	e, err := x.permitted(ctx, who, access.ReadConfig, namespace, name, version)
	switch {
	case err != nil:
		return nil, "", err
	case e.number == 0:
		return nil, "", x.kind.notFound(namespace, name, "")
	case version == "":
		return e, e.Latest, nil
	case e.Version(version) == nil:
		return nil, "", x.kind.notFound(namespace, name, version)
	}
	return e, version, nil
}
