package migrate

import (
	"context"
	"slices"
	"strings"

	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/text/hint"
)

// findUnreturned reports how the MCP servers and agents of Nacos 3.3 differ, and whether the target is such a server.
// Their configurations are not written there.
func (r *run) findUnreturned(ctx context.Context, from, to *published.Reader) (bool, error) {
	want, err := from.Entries(ctx)
	if err != nil || len(want) == 0 {
		return false, err
	}
	if hasLifecycle, err := to.HasLifecycle(ctx); !hasLifecycle || r.writing {
		return hasLifecycle, err
	}
	have, err := to.Entries(ctx)
	if err != nil {
		return true, err
	}
	byName := make(map[string]published.Entry)
	for _, e := range have {
		byName[e.Name] = e
	}
	each(ctx, r, "MCP servers and agents", want, func(e published.Entry) {
		r.compareEntry(ctx, from, to, e, byName[e.Name])
	})
	return true, nil
}

func (r *run) compareEntry(ctx context.Context, from, to *published.Reader, want, have published.Entry) {
	s := Subject{kindAI, want.Index.Namespace, want.Name}
	if have.Name != "" && have.ID != want.ID {
		r.find(s, ResultDifferent, "the Nacos server has another one with this name: "+differs("id", want.ID, have.ID),
			"to keep that of Rollcall, release it in Nacos with its id in place of the other; to keep that of Nacos, "+
				"run "+hint.Config("remove", want.Index)+r.ServerFlags)
		return
	}
	if want.Latest != have.Latest && slices.Contains(have.Versions, want.Latest) {
		r.find(s, ResultDifferent, differs("the latest version", want.Latest, have.Latest),
			"make "+want.Latest+" the latest version at the Nacos server")
	}
	for _, version := range want.Versions {
		s.Name = want.Name + " " + version
		if !slices.Contains(have.Versions, version) {
			r.find(s, ResultDifferent, "Nacos does not publish this version, and takes none as configurations",
				"release it at the Nacos server, as its application does when it moves")
			continue
		}
		names, err := differentMembers(ctx, from, to, want, version)
		if err != nil {
			r.unreadable(s, err)
		} else if len(names) > 0 {
			r.find(s, ResultDifferent, "its content differs at the Nacos server: "+strings.Join(names, ", "),
				"make this version equal at either server")
		}
	}
}

// differentMembers compares the parts of a version that both sides have.
func differentMembers(
	ctx context.Context, from, to *published.Reader, e published.Entry, version string,
) (names []string, err error) {
	for _, k := range e.Parts(version) {
		want, err := from.ReadListed(ctx, k)
		if err != nil {
			return nil, err
		}
		have, err := to.ReadListed(ctx, k)
		if err != nil {
			return nil, err
		}
		names = append(names, published.DifferentMembers(want, have)...)
	}
	return names, nil
}
