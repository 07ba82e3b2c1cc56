package gate

import (
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// TestWriteLists writes testdata from the last release.
func TestWriteLists(t *testing.T) {
	only(t, "gate-lists")
	source, binary := integration.BuildRevision(t, integration.LastRelease)
	b := newBuild(t, source, binary, module)
	objects := b.types.publicAPI(t, b.types.importable...)
	api := declarations(t, objects)
	requireKept(t, b.types.incompatible(t, api))

	startCluster(t, b.program, source, b.seen).observe(t, b.seen, func() bool { return false })
	unsampled := slices.DeleteFunc(declaredMetrics(t, source), func(name string) bool {
		return slices.ContainsFunc(b.seen.sorted(), func(entry string) bool { return strings.HasPrefix(entry, "metric "+name+" ") })
	})
	require.Empty(t, unsampled, "these metrics have no sample: make startCluster cause one")

	// Entries of earlier releases remain if the last one still offers them, perhaps under a hidden name.
	list := readEntries(t, listFile)
	for _, entry := range b.missing(t, list) {
		t.Logf("%s does not offer: %s", integration.LastRelease, entry)
		delete(list, entry)
	}
	maps.Copy(list, b.seen)
	maps.Copy(list, b.described)
	maps.Copy(list, b.settings(t))
	// The fields that a benchmark prints depend on its scenario and its results.
	result := b.types.lookup("rollcall/cmd/rollcall/internal/bench.Result")
	require.NotNil(t, result, "the type that command bench prints has another name")
	list.addEncoding(result)
	for _, object := range objects {
		if _, ok := object.(*types.TypeName); ok {
			list.addEncoding(object)
		}
	}
	requireKept(t, b.missing(t, list))

	require.NoError(t, os.WriteFile(listFile, []byte(heading+strings.Join(list.sorted(), "\n")+"\n"), 0o600))
	require.NoError(t, os.RemoveAll(goFolder))
	require.NoError(t, os.Mkdir(goFolder, 0o750))
	for path, text := range api {
		require.NoError(t, os.WriteFile(filepath.Join(goFolder, strings.ReplaceAll(path, "/", ".")+".txt"), []byte(text), 0o600))
	}
}

// declaredMetrics returns the texts in a source tree that look like the name of a metric. It shows
// whether the cluster has left a vector without a sample.
func declaredMetrics(t *testing.T, source string) (out []string) {
	t.Helper()
	literal := regexp.MustCompile(`(?m)"((?:rollcall|nacos)_\w*[a-z])",`)
	require.NoError(t, filepath.WalkDir(source, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, filepath.Join(source, "integration")) {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range literal.FindAllSubmatch(text, -1) {
			out = append(out, string(m[1]))
		}
		return err
	}))
	return out
}
