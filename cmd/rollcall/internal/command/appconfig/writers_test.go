package appconfig_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

// repository is an export that a team edits and applies.
type repository struct {
	dir   string
	files map[string]string
	seen  map[string]int // by name: the count of changes at the last export or apply that had the configuration
}

// writers has two repositories, an operator and restores change the same configurations.
type writers struct {
	*testing.T
	*rand.Rand
	shell clitest.Shell
	node  *clitest.Node

	backup   string
	contents int
	live     map[string]string
	changes  map[string]int // by name
	counts   map[string]int // of the outcomes
}

func TestApply_TwoExportsWithPrunesAndRestores_LoseNoChangeUnasked(t *testing.T) {
	t.Parallel()
	counts := make(map[string]int)
	seeds := uint64(3)
	if os.Getenv("ROLLCALL_LONG") != "" {
		seeds = 30
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &writers{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), changes: map[string]int{}, counts: counts}
			w.shell, w.node = clitest.Start(t)
			for _, name := range []string{"constant", "a"} { // a source needs at least one file
				outputOf(w.shell, "first", "set "+name)
			}
			w.observe()
			w.save()
			var teams [2]*repository
			for n := range teams {
				teams[n] = &repository{dir: t.TempDir(), seen: map[string]int{}}
				w.export(teams[n])
			}
			for range 100 {
				w.step(teams[w.IntN(2)])
			}
		})
	}
	for _, outcome := range []string{"written", "pruned", "refused", "restored"} {
		require.Positive(t, counts[outcome], "%s in %v", outcome, counts)
	}
}

// observe reads the configurations, counts their changes, and returns the names that have changed.
func (w *writers) observe() (changed []string) {
	found, err := w.node.Admin.FindConfigs(w.Context(), api.ConfigsQuery{})
	require.NoError(w, err)
	before := w.live
	w.live = make(map[string]string)
	for _, s := range found {
		c, err := w.node.Admin.ReadConfig(w.Context(), configNamed(s.DataID))
		require.NoError(w, err)
		w.live[s.DataID] = c.Content
	}
	for _, name := range contested() {
		if before[name] != w.live[name] {
			w.changes[name]++
			changed = append(changed, name)
		}
	}
	return changed
}

func contested() []string { return []string{"a", "b", "c"} }

func (w *writers) newContent() string {
	w.contents++
	return fmt.Sprint("content ", w.contents)
}

func (w *writers) save() {
	w.backup = filepath.Join(w.TempDir(), "backup")
	w.shell.OK("snapshot", "save", w.backup)
}

func (w *writers) export(r *repository) {
	require.NoError(w, os.RemoveAll(filepath.Join(r.dir, "DEFAULT_GROUP")))
	exits(w.T, w.shell, 0, "export", r.dir, "--force")
	r.files = maps.Clone(w.live)
	for name := range r.files {
		r.seen[name] = w.changes[name]
	}
}

func (w *writers) step(r *repository) {
	name := contested()[w.IntN(len(contested()))]
	switch w.IntN(14) {
	case 0:
		outputOf(w.shell, w.newContent(), "set "+name)
	case 1:
		if w.live[name] != "" {
			outputOf(w.shell, "", "remove "+name)
		}
	case 2:
		w.save()
	case 3:
		w.shell.OK("snapshot", "restore", w.backup, "--yes")
		w.counts["restored"] += len(w.observe())
	case 4, 5, 6:
		w.export(r)
	case 7, 8:
		require.NoError(w, os.RemoveAll(filepath.Join(r.dir, "DEFAULT_GROUP", name)))
		delete(r.files, name)
		w.apply(r, true)
	case 9, 10, 11:
		r.files[name] = w.newContent()
		saveFile(w.T, r.dir, name, r.files[name])
		w.apply(r, w.IntN(2) == 0)
	default:
		w.apply(r, w.IntN(2) == 0)
	}
	w.observe()
}

// apply requires a refusal exactly if the files would replace a change that they have not seen.
func (w *writers) apply(r *repository, prune bool) {
	var unseen []string
	want := maps.Clone(w.live)
	for _, name := range contested() {
		file := r.files[name]
		if file == w.live[name] || (file == "" && !prune) {
			continue
		}
		isNew := w.live[name] == "" && r.seen[name] == 0
		if r.seen[name] != w.changes[name] && !isNew {
			unseen = append(unseen, name)
		}
		want[name] = file
	}
	maps.DeleteFunc(want, func(_, content string) bool { return content == "" })

	result := w.shell.Run("appconfig", "apply", checkout(w.T, r.dir), "--yes", fmt.Sprint("--prune=", prune))
	changed := w.observe()
	require.Equal(w, len(unseen) > 0, result.Err != nil, "unseen: %v\n%+v", unseen, result)
	if len(unseen) > 0 {
		require.Empty(w, changed)
		for _, name := range unseen {
			require.Contains(w, result.Notes, "conflict: DEFAULT_GROUP/"+name+" ")
		}
		w.counts["refused"]++
		return
	}
	require.Equal(w, want, w.live)
	for name := range r.files {
		r.seen[name] = w.changes[name]
	}
	for _, name := range changed {
		r.seen[name] = w.changes[name]
		w.counts[map[bool]string{false: "written", true: "pruned"}[w.live[name] == ""]]++
	}
}
