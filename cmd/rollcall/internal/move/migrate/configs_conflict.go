package migrate

import (
	"context"
	"path"
	"slices"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// mayReplace reports whether the content at Nacos, which has the checksum sum, gives way to a different one here.
// It tells the user in either case.
func (r *run) mayReplace(ctx context.Context, to *admin.NacosReader, k naming.ServiceKey, sum string) (bool, error) {
	s, name := configSubject(k), k.Group+"/"+k.Name
	chosen := slices.ContainsFunc(r.ReplaceConfigs, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the command has checked it
		return matches
	})
	if !chosen && !quirks.WrittenByDubbo(k) { // the processes of Dubbo publish theirs at both sides
		reason, err := r.conflict(ctx, to, k, sum)
		if err != nil {
			return false, err
		}
		if reason != "" {
			r.find(s, ResultDifferent, "it stays as it is at the Nacos server, because "+reason,
				"to keep that content, save it and run `"+hint.Config("set", k)+r.ServerFlags+" FILE`; to replace it, run `"+
					r.Command+" -n "+k.Namespace+" --replace-config "+hint.Quote(name)+"`")
			return false, nil
		}
	}
	if r.writing {
		r.Progress("  replacing %s of namespace %s", s.Name, s.Namespace)
	} else if r.DryRun {
		r.find(s, ResultNotice, "its different content at the Nacos server would be replaced", "")
	}
	return true, nil
}

// conflict returns why the content at Nacos may be an edit that Rollcall lacks. The reason is empty if Rollcall has
// replaced that content since the last import. It compares no times, because the servers have different clocks.
func (r *run) conflict(ctx context.Context, to *admin.NacosReader, k naming.ServiceKey, sum string) (string, error) {
	history, err := r.Rollcall.ConfigHistory(ctx, k)
	if err != nil {
		return "", err
	}
	history = slices.DeleteFunc(history, func(s api.ConfigState) bool { return s.Release != "" || s.MD5 == "" })
	var sums []string
	for _, s := range history {
		sums = append(sums, s.MD5)
	}
	imported, at := slices.IndexFunc(history, nacosimport.Imported), slices.Index(sums, sum)
	switch {
	case imported == 0:
		return "nobody has changed its copy here", nil
	case at < 0, imported > 0 && at > imported:
		return "it was changed at both sides", nil
	}
	previous, _, err := nacos.FindPrevious(ctx, to, k, func(previous string) bool { return previous != sum })
	if slices.Contains(sums[:at], previous) && !slices.Contains(sums[at:], previous) {
		return "it may have been rolled back there", nil
	}
	return "", err
}
