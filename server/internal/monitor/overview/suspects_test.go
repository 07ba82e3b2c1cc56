package overview

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/appconfig"
)

func TestSuspectsOf_SuggestsOnlyAnUndoThatMayStillHelp(t *testing.T) {
	t.Parallel()
	// Publications are ten seconds apart, and each is named after its configuration and its number. A prefix marks a
	// rollback (<), or a publication that a restore has removed (-). Those that end in + are one batch. An instance has
	// ended a second after those that begin with !, and after the first listed one unless that begins with ~.
	for name, c := range map[string]struct{ published, listed, want string }{
		"the likeliest is live":               {"log1 app1 log2 app2", "app2 log2", "app2>1 log2>1"},
		"it was rolled back":                  {"log1 app1 log2 app2 app3 <app4", "app3 app2 log2", "app3 log2 app2"},
		"a restore has removed it":            {"log1 app1 log2 app2 -app3", "app3 app2 log2", "app3 log2"},
		"a bad version after a restore":       {"app1 -app3 app2", "app2 app3", "app2>1 app3"},
		"that has reached fewer":              {"app1 -app3 app2", "~app3 app2", "app2>1 app3"},
		"a second bad version":                {"log1 app1 log2 app2 <app3 app4", "app4 app3 !app2 log2", "app4>3 log2>1 app3 app2"},
		"that was rolled back too":            {"log1 app1 app2 <app3 log2 app4 <app5", "app4 log2 app3 !app2", "app4 log2 app3 app2"},
		"a later one has reached fewer":       {"log1 app1 app2 <app3 log2", "app2 log2", "app2 log2>1"},
		"a crash after a rollback":            {"log1 app1 log2 app2 <app3", "app3 log2", "app3 log2"},
		"a crash of fewer after it":           {"log1 app1 app2 <app3 log2", "app2 app3 log2", "app2 app3 log2"},
		"a crash after a batch with a repair": {"log1 app1 app2 app3+ log2+", "log2 app3 !app2", "log2 app3 app2"},
		"another change after a rollback":     {"log1 app1 app2 <app3 log2", "log2 app3 !app2", "log2>1 app3 app2"},
		"a crash after a repair":              {"log1 app1 log2 app2 app3", "app3 !app2 log2", "app3 log2 app2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			histories, all := make(map[api.ConfigName][]*appconfig.Version), make(map[string]api.PrecedingChange)
			for n, word := range strings.Fields(c.published) {
				id, removed := strings.CutPrefix(word, "-")
				id, rollback := strings.CutPrefix(id, "<")
				id, batched := strings.CutSuffix(id, "+")
				at, config, number := time.Unix(int64(1000+10*n), 0), api.ConfigName{DataID: id[:3]}, int64(id[3]-'0')
				all[id] = api.PrecedingChange{ConfigName: config, Version: number, Time: at, LeadMs: time.Hour.Milliseconds()}
				if removed {
					continue
				}
				for _, v := range histories[config] {
					v.Live = false
				}
				v := &appconfig.Version{Number: number, Replaces: number - 1, Live: true, Action: appconfig.Changed, Bytes: 1}
				v.ModifiedMs = at.UnixMilli()
				if batched {
					v.Batch = api.Batch{ID: "batch", Size: 2}
				}
				if rollback {
					v.Action = appconfig.Restored
				}
				histories[config] = append([]*appconfig.Version{v}, histories[config]...)
			}
			var changes []api.PrecedingChange
			for n, word := range strings.Fields(c.listed) {
				id, ended := strings.CutPrefix(word, "!")
				id, late := strings.CutPrefix(id, "~")
				changes = append(changes, all[id])
				if ended || n == 0 && !late {
					changes[n].LeadMs = 1000
				}
			}
			var got []string
			for _, s := range suspectsOf(changes, func(name api.ConfigName) []*appconfig.Version { return histories[name] }, nil) {
				text := fmt.Sprint(s.DataID, s.Version)
				if _, to, found := strings.Cut(undoCommand(&s), "--to "); found {
					text += ">" + to[:1]
				}
				got = append(got, text)
			}
			require.Equal(t, c.want, strings.Join(got, " "))
		})
	}
}
