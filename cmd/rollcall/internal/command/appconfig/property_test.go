package appconfig_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
)

// TestAppConfigFiles_Properties applies random sources to random namespaces. The name of a subtest is its seed.
func TestAppConfigFiles_Properties(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	seeds := uint64(12)
	if os.Getenv("ROLLCALL_LONG") != "" {
		seeds = 300
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := &configWorld{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), shell: sh.For(t), node: node, namespace: fmt.Sprint("p", seed)}
			w.shell.AddNamespaces(w.namespace + "-copy")
			for range 6 {
				require.NoError(t, admintest.Publish(t.Context(), node.Admin, w.key(w.namespace), w.details()))
			}
			require.NoError(t, admintest.Publish(t.Context(), node.Admin, w.key(w.namespace+"-other"), w.details()))
			w.exportThenApply()
			for range 3 {
				require.NoError(t, w.writer()())
				w.applyRandomSource()
			}
		})
	}
}

// configWorld is the namespace of one seed. Those with the endings -copy and -other belong to it too.
type configWorld struct {
	*testing.T
	*rand.Rand
	shell     clitest.Shell
	node      *clitest.Node
	namespace string
}

// configSnapshot is all that is stored of a configuration.
type configSnapshot struct {
	admintest.ConfigDetails
	number   int64
	releases string
}

func oneOf[T any](w *configWorld, values ...T) T { return values[w.IntN(len(values))] }

func (w *configWorld) key(namespace string) naming.ServiceKey {
	return naming.ServiceKey{
		Namespace: namespace, Group: oneOf(w, "DEFAULT_GROUP", "G", "G", "g", "..", ".git"),
		Name: oneOf(w, "a", "A", "b:c", "null", "..", "end.", ".gitignore", ".metadata.yml"),
	}
}

func (w *configWorld) details() admintest.ConfigDetails {
	text := func() string { return oneOf(w, "", "", "x", "null", "~", "说明: '1' #", "007") }
	return admintest.ConfigDetails{
		Content: fmt.Sprintf(oneOf(w, "%d", "\ufeff%d\r\n", "a\n%d\n\n", " 订单\x00%d"), w.IntN(3)), Type: oneOf(w, "text", "html"),
		Description: text(), App: oneOf(w, "", "shop", "null"), Tags: oneOf(w, "", "a,b"), DataKey: oneOf(w, "", "", "k=="),
		Use: text(), Effect: text(), Schema: text(),
	}
}

// writer returns a random publication or gray release of another user.
func (w *configWorld) writer() func() error {
	return w.writerOf(w.key(w.namespace), fmt.Sprint("theirs ", w.Uint64()), w.IntN(2) == 0)
}

func (w *configWorld) writerOf(k naming.ServiceKey, content string, gray bool) func() error {
	return func() error {
		if !gray {
			return admintest.Publish(w.Context(), w.node.Admin, k, admintest.ConfigDetails{Content: content, Type: "text"})
		}
		change := api.ConfigReleaseChange{Content: content, DataKey: new(""), Rule: api.ConfigRule{Tag: "blue"}}
		_, err := w.node.Admin.SetRelease(w.Context(), k, change)
		return err
	}
}

func (w *configWorld) snapshot(namespaces ...string) map[naming.ServiceKey]configSnapshot {
	all := make(map[naming.ServiceKey]configSnapshot)
	for _, namespace := range namespaces {
		for _, gray := range []bool{false, true} {
			found, err := w.node.Admin.FindConfigs(w.Context(), api.ConfigsQuery{Namespace: namespace, Gray: gray})
			require.NoError(w, err)
			for _, s := range found {
				k := naming.ServiceKey{Namespace: namespace, Group: s.Group, Name: s.DataID}
				c, err := w.node.Admin.ReadConfig(w.Context(), k)
				require.NoError(w, err)
				one := configSnapshot{number: c.Number, ConfigDetails: admintest.ConfigDetails{
					Content: c.Content, Type: c.Type, Description: c.Description, App: c.App, Tags: c.Tags,
					DataKey: c.DataKey, Use: c.Use, Effect: c.Effect, Schema: c.Schema,
				}}
				for _, r := range c.Releases {
					one.releases += r.MD5
				}
				all[k] = one
			}
		}
	}
	return all
}

// exportThenApply checks that apply reverses export, also after a partial export into the same directory.
func (w *configWorld) exportThenApply() {
	run := func(args ...string) { exits(w.T, w.shell, 0, append(args, "-n", w.namespace)...) }
	target := filepath.Join(w.TempDir(), oneOf(w, "out", "out", "out.zip"))
	run("export", target)
	if filepath.Ext(target) != ".zip" {
		k := w.key(w.namespace)
		require.NoError(w, admintest.Publish(w.Context(), w.node.Admin, k, w.details()))
		run(append([]string{"export", target, "--force"}, oneOf(w, []string{"--group", k.Group}, []string{"--name", k.Name})...)...)
	}
	before := w.snapshot(w.namespace)
	run("apply", target, "--prune", "--yes")
	require.Equal(w, before, w.snapshot(w.namespace))

	exits(w.T, w.shell, 0, "apply", target, "-n", w.namespace+"-copy", "--force", "--from-namespace", w.namespace)
	copies := w.snapshot(w.namespace + "-copy")
	require.Len(w, copies, len(before))
	for k, c := range copies {
		k.Namespace = w.namespace
		require.Equal(w, before[k].ConfigDetails, c.ConfigDetails, k)
	}
}

// source writes files as a directory or a zip. A bare zip has no metadata, and may have a parent directory.
func (w *configWorld) source(files map[naming.ServiceKey]admintest.ConfigDetails, bare bool) string {
	dir := w.TempDir()
	root, err := os.OpenRoot(dir)
	require.NoError(w, err)
	defer func() { require.NoError(w, root.Close()) }()
	out := bundle.NewFolderWriter(root)
	for _, k := range slices.SortedFunc(maps.Keys(files), naming.ServiceKey.Compare) {
		d := files[k]
		require.NoError(w, out.Add(k.Group, k.Name, d.Content, bundle.Attributes{
			Type: &d.Type, App: &d.App, Description: &d.Description, Tags: &d.Tags, DataKey: &d.DataKey, Use: &d.Use, Effect: &d.Effect,
			Schema: &d.Schema,
		}))
	}
	require.NoError(w, out.Close())
	if bare {
		require.NoError(w, root.Remove(".metadata.yml"))
	} else if w.IntN(2) == 0 {
		return dir
	}
	if w.IntN(2) == 0 {
		parent := w.TempDir()
		require.NoError(w, os.CopyFS(filepath.Join(parent, "configs"), root.FS()))
		dir = parent
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	require.NoError(w, archive.AddFS(os.DirFS(dir)))
	require.NoError(w, archive.Close())
	return filepath.Join(configDir(w.T, "in.zip", packed.String()), "in.zip")
}

// applyRandomSource checks that the effect equals the plan, and that it stays within the scope.
func (w *configWorld) applyRandomSource() {
	snapshot := func() map[naming.ServiceKey]configSnapshot { return w.snapshot(w.namespace, w.namespace+"-other") }
	before := snapshot()
	files := make(map[naming.ServiceKey]admintest.ConfigDetails)
	for _, k := range slices.SortedFunc(maps.Keys(before), naming.ServiceKey.Compare) {
		if k.Namespace == w.namespace && w.IntN(4) > 0 {
			files[k] = oneOf(w, before[k].ConfigDetails, w.details(), w.details(), admintest.ConfigDetails{Content: " ", Type: "text"})
		}
	}
	added := w.key(w.namespace)
	files[added] = w.details()
	bare, prune, group := w.IntN(4) == 0, w.IntN(3) > 0, oneOf(w, "", "", added.Group)
	args := []string{
		"apply", w.source(files, bare), "-n", w.namespace, "--force", "--force-conflicts", "--skip-invalid", "-y", "-o", "json",
		fmt.Sprint("--prune=", prune),
	}
	if group != "" {
		args = append(args, "--group", group)
	}
	w.Log(args, slices.Collect(maps.Keys(files)))
	dry := w.shell.Run(slices.Concat([]string{"appconfig"}, args, []string{"--dry-run"})...)
	require.Equal(w, before, snapshot(), "a dry run writes nothing")
	if bare && dry.Err != nil { // the layout is a guess, or a new content lacks its data key
		exits(w.T, w.shell, 1, args...)
		require.Equal(w, before, snapshot())
		return
	}
	require.NoError(w, dry.Err)
	var plan api.Imported
	require.NoError(w, json.Unmarshal([]byte(dry.Out), &plan))
	planned := make(map[naming.ServiceKey]api.ImportedConfig)
	for _, i := range plan.Items {
		planned[naming.ServiceKey{Namespace: w.namespace, Group: i.Group, Name: i.DataID}] = i
	}
	if w.IntN(3) == 0 {
		w.applyBesideWriter(args, oneOf(w, slices.SortedFunc(maps.Keys(planned), naming.ServiceKey.Compare)...))
		return
	}

	exits(w.T, w.shell, 0, args...)
	after, all := snapshot(), maps.Clone(before)
	maps.Copy(all, after)
	for k := range files {
		all[k] = configSnapshot{}
	}
	for k := range all {
		file, hasFile := files[k]
		item, inScope := planned[k], k.Namespace == w.namespace && (group == "" || group == k.Group)
		switch item.Action {
		case api.ImportCreated, api.ImportChanged:
			require.True(w, inScope, k)
			require.Equal(w, before[k].number, item.Seen, k)
			require.Greater(w, after[k].number, item.Seen, k)
			require.Equal(w, before[k].releases, after[k].releases, k)
			require.Equal(w, before[k].Content != after[k].Content, item.Diff.Content != "", k)
		case api.ImportRemoved:
			require.True(w, prune && inScope && !hasFile, k)
			require.Equal(w, before[k].number, item.Seen, k)
			require.NotContains(w, after, k)
		default:
			require.Equal(w, before[k], after[k], k)
		}
		switch {
		case bare || !inScope:
		case strings.TrimSpace(file.Content) != "":
			require.Equal(w, file, after[k].ConfigDetails, k)
		case prune && !hasFile:
			require.NotContains(w, after, k)
		}
	}
}

// applyBesideWriter checks that a write that begins after the plan survives, whenever it arrives.
func (w *configWorld) applyBesideWriter(args []string, k naming.ServiceKey) {
	content, gray, racing := fmt.Sprint("theirs ", w.Uint64()), w.IntN(3) == 0, w.IntN(2) == 0
	write, written := w.writerOf(k, content, gray), make(chan error, 1)
	proxy := beforeApplying(w.T, w.node, func() {
		if racing {
			go func() { written <- write() }()
		} else {
			written <- write()
		}
	})
	s := w.shell.Run(slices.Concat([]string{"appconfig"}, args, []string{"--server", proxy})...)
	if s.Err != nil {
		require.ErrorContains(w, s.Err, "changed since")
	}
	require.NoError(w, <-written)
	if after := w.snapshot(w.namespace)[k]; gray {
		require.Equal(w, bundle.Checksum([]byte(content)), after.releases, k)
	} else {
		require.Equal(w, content, after.Content, k)
	}
}
