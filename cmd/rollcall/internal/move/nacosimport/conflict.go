package nacosimport

import (
	"context"
	"errors"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// importNote begins the note of each version that an import writes.
const importNote = "imported from "

// Imported reports whether an import has written a version, from any server.
func Imported(s api.ConfigState) bool { return strings.HasPrefix(s.Note, importNote) }

// BeganAsCopy reports whether an import has written a configuration since its last removal. The history has the newest
// version first.
func BeganAsCopy(history []api.ConfigState) bool {
	n := slices.IndexFunc(history, func(s api.ConfigState) bool {
		return s.Release == "" && (Imported(s) || s.MD5 == "")
	})
	return n >= 0 && history[n].MD5 != ""
}

// wrote reports whether a version was imported from an address of this importer.
func (i *Importer) wrote(s api.ConfigState) bool { return slices.Contains(i.marks, s.Note) }

// history describes a configuration here.
type history struct {
	versions []api.ConfigState // of the main content, newest first; a removal has no checksum
	releases []string          // the live gray releases
}

// state is the part of a history that a list shows too. It is zero without a main content.
type state struct {
	sum      string
	releases int
}

func (h history) state() state {
	if len(h.versions) == 0 || h.versions[0].MD5 == "" {
		return state{}
	}
	return state{h.versions[0].MD5, len(h.releases)}
}

// isAheadOf reports whether the last copy has a checksum, and was changed here since.
func (h history) isAheadOf(sum string) bool {
	n := slices.IndexFunc(h.versions, Imported)
	return n > 0 && sum != "" && h.versions[n].MD5 == sum && h.versions[0].MD5 != ""
}

// history reads the history of a configuration here. Only an import that follows needs it.
func (i *Importer) history(ctx context.Context, k naming.ServiceKey) (h history, err error) {
	if !i.Follows {
		return h, nil
	}
	all, err := i.to.ConfigHistory(ctx, k)
	e, ok := errors.AsType[*api.Error](err)
	refused := ok && e.Code != api.CodeUnavailable && e.Code != api.CodeInternal
	if refused {
		return h, nil // it is new, or the copy reports the refusal
	}
	for _, s := range all {
		if s.Release == "" {
			h.versions = append(h.versions, s)
		} else if s.Live {
			h.releases = append(h.releases, s.Release)
		}
	}
	return h, err
}

// replaceable reports whether the content here gives way to a different one at the source, whose checksum is given.
// h has a version. The package comment has the rules.
func (i *Importer) replaceable(
	ctx context.Context, k naming.ServiceKey, h history, was imported, source string,
) (bool, error) {
	i.mu.Lock()
	equalAt := i.equalAt[k]
	i.mu.Unlock()
	here, common, older := h.versions[0], was.base, h.versions[1:]
	n := slices.IndexFunc(h.versions, func(s api.ConfigState) bool { return Imported(s) || s.Number == equalAt })
	if n >= 0 {
		common, older = h.versions[n].MD5, h.versions[n:n+1]
	}
	isOlder := func(sum string) bool {
		return slices.ContainsFunc(older, func(s api.ConfigState) bool { return s.MD5 == sum })
	}
	foreignCopy := Imported(here) && !i.wrote(here) && here.MD5 != was.base
	nothingNewAtSource := source == "" || source == was.base
	switch {
	case source == "" && len(h.releases) > 0: // they were started here, and would be removed too
		return false, nil
	case foreignCopy && nothingNewAtSource:
		// It may be the copy of another source. Two imports would then undo each other forever.
	case here.MD5 == common, was.conflict && here.MD5 == was.sum:
		return true, nil
	case isOlder(source):
		return false, nil
	}
	// The history of the source decides: it must have had the content here more recently than an older one.
	decides := func(sum string) bool { return sum == here.MD5 || isOlder(sum) }
	sum, found, err := nacos.FindPrevious(ctx, i.from.NacosReader, k, decides)
	return found && sum == here.MD5, err
}

// lastCopy returns the checksum with which a configuration here was last imported from this source. It is empty if
// there is no such copy, or if the configuration was removed here since.
func (i *Importer) lastCopy(ctx context.Context, k naming.ServiceKey) (string, error) {
	h, err := i.history(ctx, k)
	n := slices.IndexFunc(h.versions, func(s api.ConfigState) bool { return Imported(s) || s.MD5 == "" })
	if err != nil || n < 0 {
		return "", err
	}
	last := h.versions[n]
	if last.MD5 == "" || i.wrote(last) {
		return last.MD5, nil
	}
	sum, _, err := nacos.FindPrevious(ctx, i.from.NacosReader, k, func(sum string) bool { return sum == last.MD5 })
	if errors.Is(err, admin.ErrConfigRefused) {
		return "", nil
	}
	return sum, err
}
