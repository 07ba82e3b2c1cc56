package migrate

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// staleCopy has the imported parts of an MCP server or an agent that the source no longer publishes.
type staleCopy struct {
	name     string
	versions []string
	keys     []naming.ServiceKey // in the order of their removal
}

// compareCatalog reports the MCP servers and agents of Rollcall that an import leaves at odds with the source.
func (r *run) compareCatalog(ctx context.Context, namespace string, i *nacosimport.Importer) error {
	from := i.Source()
	want, err := from.Entries(ctx)
	if err != nil {
		return err
	}
	to := published.NewReader(r.Rollcall, namespace)
	stale, err := r.staleCopies(ctx, from, to)
	if err != nil {
		return err
	}
	have, err := to.Entries(ctx)
	if err != nil {
		return err
	}
	if from.HasAIRules() && len(want) > 0 {
		r.catalogs[namespace] = want
	}
	for _, e := range have {
		s := Subject{kindAI, namespace, e.Name}
		c := stale[e.Index]
		delete(stale, e.Index)
		isStale := func(version string) bool { return slices.Contains(c.keys, e.Parts(version)[0]) }
		isKept := func(version string) bool { return !isStale(version) }
		hasName := func(other published.Entry) bool { return other.Name == e.Name }
		hasNamesake := !from.Lists(e.Index) && slices.ContainsFunc(want, hasName)
		fix := removals(i, c.keys)
		switch {
		case from.Lists(e.Index), len(c.keys) == 0: // the import replaces the index, or reports a conflict
		case !slices.ContainsFunc(e.Versions, isKept):
			fix = removals(i, append([]naming.ServiceKey{e.Index}, c.keys...))
			if hasNamesake {
				r.find(s, ResultDifferent, "it was created again at the source, and Rollcall has the previous one", fix)
				continue
			}
		case slices.ContainsFunc(e.Versions, isStale): // the index must stay for the versions of Rollcall
			fix = "send to Rollcall " + deletions(e, slices.DeleteFunc(slices.Clone(e.Versions), isKept))
		}
		r.findStaleCopy(namespace, c, fix)
		if hasNamesake {
			r.find(s, ResultDifferent, "Rollcall has another one with this name, and serves only the older of both",
				"to keep that of the source, run "+hint.Config("remove", e.Index)+r.ServerFlags+
					"; to keep that of Rollcall, disable the other at the source, and repeat the command")
		}
	}
	for _, c := range stale {
		r.findStaleCopy(namespace, c, removals(i, c.keys))
	}
	return nil
}

// staleCopies lists Rollcall, and returns the stale copies by their indexes. A version that was released in Rollcall
// is none, because its history has no import.
func (r *run) staleCopies(ctx context.Context, from, to *published.Reader) (map[naming.ServiceKey]staleCopy, error) {
	listed, err := to.List(ctx)
	if err != nil {
		return nil, err
	}
	all := make(map[naming.ServiceKey]staleCopy)
	for _, k := range slices.SortedFunc(maps.Keys(listed), naming.ServiceKey.Compare) {
		if !published.MayBePart(k) || from.Lists(k) || from.Skips(k) {
			continue
		}
		history, err := r.Rollcall.ConfigHistory(ctx, k)
		if err != nil {
			return nil, err
		}
		if !nacosimport.BeganAsCopy(history) {
			continue
		}
		e, err := to.EntryOf(ctx, k)
		if err != nil {
			return nil, err
		}
		if e.Name == "" || e.Index == k {
			continue
		}
		c := all[e.Index]
		c.name = e.Name
		c.versions = append(c.versions, e.Versions...)
		if k == e.Parts(e.Versions[0])[0] { // last, because only it tells whose the other parts are
			c.keys = append(c.keys, k)
		} else {
			c.keys = slices.Insert(c.keys, 0, k)
		}
		all[e.Index] = c
	}
	return all, nil
}

func (r *run) findStaleCopy(namespace string, c staleCopy, fix string) {
	if len(c.keys) == 0 {
		return
	}
	slices.Sort(c.versions)
	r.find(Subject{kindAI, namespace, c.name}, ResultDifferent,
		"the source no longer publishes "+strings.Join(slices.Compact(c.versions), ", ")+" as Rollcall has copied it",
		"publish it at the source again if it is still in use, or "+fix)
}

func removals(i *nacosimport.Importer, keys []naming.ServiceKey) string {
	var commands []string
	for _, k := range keys {
		commands = append(commands, i.Removal(k))
	}
	return "run " + strings.Join(commands, "; ")
}

// deletions returns the requests that take versions out of an index, which no command does.
func deletions(e published.Entry, versions []string) string {
	path := "a2a?agentName="
	if e.ID != "" {
		path = "mcp?mcpName="
	}
	var requests []string
	for _, version := range versions {
		query := url.Values{"namespaceId": {cmp.Or(e.Index.Namespace, naming.DefaultNamespace)}, "version": {version}}
		requests = append(requests, "DELETE /nacos/v3/admin/ai/"+path+url.QueryEscape(e.BareName)+"&"+query.Encode())
	}
	return strings.Join(requests, " and ")
}
