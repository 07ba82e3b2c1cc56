package published

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

// Entry is an MCP server or an agent, as one of its configurations describes it.
type Entry struct {
	Name     string // for people, with its kind; empty: the configuration belongs to neither
	BareName string
	ID       string // empty for an agent
	Index    naming.ServiceKey
	Versions []string // of an index: all that it lists; of another configuration: its own
	Latest   string   // only of an index
}

// EntryIn returns what the content of an index, of a card or of the description of a version tells.
func EntryIn(k naming.ServiceKey, content string) Entry {
	d := parse([]byte(content))
	e := Entry{Name: agentName(d.Name), BareName: d.Name, Index: layout.AgentIndex(k.Namespace, d.Name)}
	version := d.Version
	if k.Group == layout.ServerIndexes || k.Group == layout.Servers {
		e = Entry{Name: serverName(d.Name), BareName: d.Name, ID: d.ID, Index: layout.ServerIndex(k.Namespace, d.ID)}
		version = d.VersionDetail.Version
	}
	switch {
	case d.Name == "":
		return Entry{}
	case k == e.Index:
		e.Versions = d.versions()
		e.Latest = d.LatestPublishedVersion
	case k == e.Parts(version)[0]:
		e.Versions = []string{version}
	default:
		return Entry{}
	}
	return e
}

// Parts returns the configurations that a version can have. The first one always exists.
func (e Entry) Parts(version string) (all []naming.ServiceKey) {
	if e.Index.Group == layout.AgentIndexes {
		return []naming.ServiceKey{layout.AgentCard(e.Index.Namespace, e.BareName, version)}
	}
	for _, group := range []string{layout.Servers, layout.ServerTools, layout.ServerResources} {
		all = append(all, layout.ServerPart(e.Index.Namespace, group, e.ID, version))
	}
	return all
}

// MayBePart reports whether a configuration has a name that those of MCP servers and agents have.
func MayBePart(k naming.ServiceKey) bool {
	return isIndex(k) || isServerPart(k) || k.Group == layout.AgentCards
}

// Entries reads the listed indexes.
func (r *Reader) Entries(ctx context.Context) (all []Entry, err error) {
	for _, k := range slices.SortedFunc(maps.Keys(r.last.listed), naming.ServiceKey.Compare) {
		if !r.IsPart(k) || !isIndex(k) {
			continue
		}
		c, err := r.Read(ctx, k)
		if err != nil {
			return nil, err
		}
		if e := EntryIn(k, c.Content); e.Name != "" {
			all = append(all, e)
		}
	}
	return all, nil
}

// EntryOf returns the MCP server or the agent that a configuration belongs to. It needs no list.
func (r *Reader) EntryOf(ctx context.Context, k naming.ServiceKey) (Entry, error) {
	if !MayBePart(k) {
		return Entry{}, nil
	}
	if isServerPart(k) { // tools and resources do not name their server
		k.Name = strings.TrimSuffix(k.Name, k.Group+".json") + layout.Servers + ".json"
		k.Group = layout.Servers
	}
	c, err := r.Read(ctx, k)
	return EntryIn(k, c.Content), err
}

// DifferentMembers returns the members in which two contents of a part differ. It ignores what only tells which
// server has written them: the time of the release, and members without a value.
func DifferentMembers(a, b string) (names []string) {
	both := [2]map[string]any{members(a), members(b)}
	for _, side := range both {
		for name := range side {
			if name != "versionDetail" && !reflect.DeepEqual(both[0][name], both[1][name]) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// members returns the members of a JSON object that are not empty. Any other text is one member.
func members(content string) (all map[string]any) {
	if content != "" && json.Unmarshal([]byte(content), &all) != nil {
		return map[string]any{"text": content}
	}
	dropNulls(all)
	maps.DeleteFunc(all, func(_ string, value any) bool {
		return reflect.DeepEqual(value, []any{}) || reflect.DeepEqual(value, map[string]any{})
	})
	return all
}

func dropNulls(value any) {
	switch value := value.(type) {
	case map[string]any:
		maps.DeleteFunc(value, func(_ string, member any) bool { return member == nil })
		for _, member := range value {
			dropNulls(member)
		}
	case []any:
		for _, item := range value {
			dropNulls(item)
		}
	}
}
