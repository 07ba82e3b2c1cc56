package nacosimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// checkParts refuses an index that lists a version of which a part could not be copied.
func (i *Importer) checkParts(k naming.ServiceKey, content string) error {
	if !i.from.IsPart(k) {
		return nil
	}
	e := published.EntryIn(k, content)
	if e.Index != k {
		return nil
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, version := range e.Versions {
		for _, part := range e.Parts(version) {
			if c := i.known[part]; c.fault != "" && !c.conflict {
				return fmt.Errorf("%w: its version %s cannot be copied", admin.ErrConfigRefused, version)
			}
		}
	}
	return nil
}

// isStillListed reports whether the index here lists the version of a part, and the source does not.
func (i *Importer) isStillListed(ctx context.Context, k naming.ServiceKey) (bool, error) {
	here := published.NewReader(i.to, i.namespace)
	part, err := here.EntryOf(ctx, k)
	if err != nil || part.Name == "" || part.Index == k || i.from.Lists(part.Parts(part.Versions[0])[0]) {
		return false, err
	}
	index, err := here.EntryOf(ctx, part.Index)
	return slices.Contains(index.Versions, part.Versions[0]), err
}

// explainFault names the MCP server or the agent that a configuration with a fault belongs to, and the fix.
func (i *Importer) explainFault(ctx context.Context, k naming.ServiceKey, conflict bool) (owner, fix string) {
	if !published.MayBePart(k) {
		return "", ""
	}
	e, _ := published.NewReader(i.to, i.namespace).EntryOf(ctx, k) // without a name, the fault is still reported
	owner = cmp.Or(e.Name, i.from.AgentOf(k))
	if owner == "" {
		e, _ = i.from.EntryOf(ctx, k)
		owner = e.Name
	}
	if !conflict {
		return owner, "correct or delete that version at the source"
	}
	undo := i.Removal(k)
	h, _ := i.history(ctx, k)
	if n := slices.IndexFunc(h.versions, Imported); n > 0 && h.versions[n].MD5 != "" {
		undo = fmt.Sprint(hint.Config("rollback", k), " --to ", h.versions[n].Number, i.ServerFlags)
	} else if h.state().sum == "" { // it was removed here, and no copy is left to return to
		undo = hint.Config("rollback", k) + i.ServerFlags
	}
	return owner, "repeat at the source the changes that you want to keep, and undo them here with " + undo
}

// Removal returns the command that removes a configuration as the import would, so that it can be copied again.
func (i *Importer) Removal(k naming.ServiceKey) string {
	return hint.Config("remove", k) + " --note " + hint.Quote(i.marks[0]) + i.ServerFlags
}
