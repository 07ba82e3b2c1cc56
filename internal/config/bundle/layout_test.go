package bundle_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

func withGroup(group string) bundle.Options {
	return bundle.Options{DefaultGroup: "D", IsGroup: func(name string) bool { return name == group }}
}

func pathsOf(names []bundle.Name) (out []string) {
	for _, n := range names {
		out = append(out, n.Group+"/"+n.DataID+"@"+n.Path)
	}
	return out
}

func TestReadZip_TopFolder(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		entries, want []string
		guess         bool
		lone          string
	}{
		"existing group":       {entries: []string{"G/a", "1", "G/old/a", "2"}, want: []string{"G/a=1", "?G/old/a"}},
		"existing group alone": {entries: []string{"G/a", "1"}, want: []string{"G/a=1"}},
		"unknown, alone":       {entries: []string{"x/a", "1"}, want: []string{"x/a=1"}, lone: "x"},
		"unknown, with files":  {entries: []string{"x/a", "1", "x/G/a", "2"}, want: []string{"D/a=1", "G/a=2"}, guess: true},
		"unknown directories":  {entries: []string{"x/old/a", "1"}, want: []string{"old/a=1"}, guess: true},
		"parent of a group":    {entries: []string{"x/G/a", "1", "x/H/a", "2"}, want: []string{"G/a=1", "H/a=2"}},
		"hidden parent":        {entries: []string{".deploy/G/a", "1"}, want: []string{"G/a=1"}},
		"packed by jar":        {entries: []string{"META-INF/MANIFEST.MF", "m", "x/G/a", "1"}, want: []string{"G/a=1"}},
		"parent with metadata": {entries: []string{"x/G/a", "1", "x/b", "2", "x/.metadata.yml", itemA}, want: []string{"G/a=1", "D/b=2"}},
	} {
		b, err := readZip(zipOf(t, c.entries...), withGroup("G"))
		require.NoError(t, err, name)
		require.Equal(t, c.want, contents(t, b), name)
		require.Equal(t, c.guess, len(b.Guesses) > 0, name)
		require.Equal(t, c.lone, b.LoneFolder, name)
	}
}

func TestBundle_KeepGroup_MovesOnlyAnUnknownFolder(t *testing.T) {
	t.Parallel()
	raw := zipOf(t, "G/a", "1", "G/.gitignore", "i")
	b, err := readZip(raw, withGroup("G"))
	require.NoError(t, err)
	_, err = b.KeepGroup("H")
	require.ErrorIs(t, err, bundle.ErrEmpty)

	b, err = readZip(raw, withGroup("H"))
	require.NoError(t, err)
	_, err = b.KeepGroup("H")
	require.NoError(t, err)
	require.Equal(t, []string{"H/a=1"}, contents(t, b))
	require.Equal(t, []string{"H/.gitignore@G/.gitignore"}, pathsOf(b.Ignored))
	require.Len(t, b.Guesses, 1)
}

// inBothForms reads pairs of name and content as a zip and as a folder.
func inBothForms(t *testing.T, o bundle.Options, pairs ...string) []*bundle.Bundle {
	t.Helper()
	zip, err := readZip(zipOf(t, pairs...), o)
	require.NoError(t, err)
	folder, err := bundle.Open(folderOf(t, pairs...), o)
	require.NoError(t, err)
	return []*bundle.Bundle{zip, folder}
}

func TestRead_IgnoredFiles_AreNamedUnlessTheyHaveAnItem(t *testing.T) {
	t.Parallel()
	files := []string{
		".circleci/config.yml", "c", "META-INF/MANIFEST.MF", "m", ".known/a", "k", "G/.gitlab-ci.yml", "ci", "G/.gitkeep", "",
		"G/.hidden/a", "h", "G/.gitignore", "of Git", "G/%2Egitignore", "exported",
	}
	for name, metadata := range map[string]string{
		".metadata.yml": "metadata: [{group: G, dataId: .gitlab-ci.yml}, {group: G, dataId: .gitignore}]",
		".meta.yml":     "G..gitlab-ci~yml.app=shop",
	} {
		for _, b := range inBothForms(t, withGroup(".known"), slices.Concat(files, []string{name, metadata})...) {
			require.ElementsMatch(t, []string{"G/.gitlab-ci.yml=ci", "G/.gitignore=exported", ".known/a=k"}, contents(t, b))
			require.ElementsMatch(t, []string{
				".circleci/config.yml@.circleci/config.yml", "META-INF/MANIFEST.MF@META-INF/MANIFEST.MF", "G/.gitkeep@G/.gitkeep",
			}, pathsOf(b.Ignored))
		}
	}
	b, err := readZip(zipOf(t, "G/a", "1", "G/.gitlab-ci.yml", "ci"), bundle.Options{OnlyListed: true})
	require.NoError(t, err)
	require.Equal(t, []string{"G/a=1", "?G/.gitlab-ci.yml"}, contents(t, b))
}

func TestOpen_IgnoredLinkWithoutTarget_IsNoError(t *testing.T) {
	t.Parallel()
	dir := folderOf(t, "G/a", "1")
	require.NoError(t, os.Symlink("user@host.1", filepath.Join(dir, "G/.#a")))
	b, err := bundle.Open(dir, bundle.Options{})
	require.NoError(t, err)
	require.Equal(t, []string{"G/a=1"}, contents(t, b))
}

func TestRead_SkipInvalid(t *testing.T) {
	t.Parallel()
	o := bundle.Options{SkipInvalid: true}
	for _, b := range inBothForms(t, o, "G/a", "1", "G/gbk", "\xc4\xe3", "G/large", strings.Repeat("x", bundle.MaxFileSize+9)) {
		require.Equal(t, []string{"G/a=1"}, contents(t, b))
		require.Equal(t, []string{"G/gbk@G/gbk", "G/large@G/large"}, pathsOf(b.Skipped))
		require.Contains(t, b.Skipped[1].Reason, "more than")
	}
	_, err := readZip(zipOf(t, "G/gbk", "\xc4\xe3"), o)
	require.ErrorIs(t, err, bundle.ErrEncoding)
}

func TestReadZip_NullInMetadata_IsEmpty(t *testing.T) {
	t.Parallel()
	metadata := "metadata: [{group: G, dataId: null, type: null, desc: null, appName: ~, encryptedDataKey: NULL, use: 'null'}]"
	b, err := readZip(zipOf(t, "G/null", "1", ".metadata.yml", metadata), bundle.Options{})
	require.NoError(t, err)
	require.Equal(t, bundle.Attributes{Description: new(""), App: new(""), DataKey: new(""), Use: new("null")}, b.Files[0].Attributes)
}

func TestReadZip_MetadataOutOfProportion_IsRefused(t *testing.T) {
	t.Parallel()
	const item = "metadata:\n- group: G\n  dataId: a\n"
	aliases := item + "  desc: &a !!binary " + strings.Repeat("YWFh", 1<<17) + "\n"
	for n := range 5 {
		aliases += fmt.Sprintf("- {group: G, dataId: b%d, desc: *a}\n", n)
	}
	for name, metadata := range map[string]string{
		"one list":   item + "  x: [" + strings.Repeat("a,", 50_000) + "]",
		"many lists": "metadata:\n- {group: G, dataId: a, x: [" + strings.Repeat("a,", 30_000) + "]}\n- x: [" + strings.Repeat("a,", 30_000) + "]",
		"comments":   item + strings.Repeat("#\n\n", 50_000),
		"one text":   item + "  desc: " + strings.Repeat("a", 2<<20),
		"aliases":    aliases,
	} {
		_, err := readZip(zipOf(t, "G/a", "1", ".metadata.yml", metadata), bundle.Options{})
		require.ErrorIs(t, err, bundle.ErrLimit, name)
	}
}

func TestReadZip_LongTextsOfPunctuation_AreRead(t *testing.T) {
	t.Parallel()
	schema := strings.Repeat(",", 32<<10)
	var out bytes.Buffer
	w := bundle.NewZipWriter(&out, bundle.FormatNew)
	for _, id := range []string{"a", "b", "c"} {
		require.NoError(t, w.Add("G", id, "1", bundle.Attributes{Schema: &schema}))
	}
	require.NoError(t, w.Close())
	b, err := readZip(out.Bytes(), bundle.Options{})
	require.NoError(t, err)
	require.Equal(t, schema, *b.Files[2].Schema)

	_, err = readZip(zipOf(t, ".metadata.yml", "metadata:\n- {group: G, dataId: a, use: '"+schema+"'}\n- use: '"+schema+"'"), bundle.Options{})
	require.ErrorContains(t, err, "line 3: the item needs group")
}

func TestReadZip_OverlappingFiles_AreRefused(t *testing.T) {
	t.Parallel()
	raw := zipOf(t, "G/a", strings.Repeat("x", 1000), "G/b", "")
	first, second := bytes.Index(raw, []byte("PK\x01\x02")), bytes.LastIndex(raw, []byte("PK\x01\x02"))
	copy(raw[second+16:second+28], raw[first+16:])    // checksum and sizes
	binary.LittleEndian.PutUint32(raw[second+42:], 0) // offset
	_, err := readZip(raw, bundle.Options{})
	require.ErrorContains(t, err, "overlap")
}
