package bundle_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

func TestZipWriter_HasTheLayoutOfNacos(t *testing.T) {
	a := bundle.Attributes{App: new("shop"), Description: new("1.10"), DataKey: new("k+ /=")}
	for format, want := range map[bundle.Format][2]string{
		bundle.FormatNew: {".metadata.yml", "metadata:\n- group: G\n  dataId: a.yml\n  type: yaml\n  appName: shop\n  desc: \"1.10\"\n  encryptedDataKey: k+ /=\n"},
		bundle.FormatOld: {".meta.yml", "G.a~yml.app=shop\r\nG.a~yml.encryptedDataKey=k%2B%20%2F%3D\r\n"},
	} {
		var out bytes.Buffer
		w := bundle.NewZipWriter(&out, format)
		require.NoError(t, w.Add("G", "a.yml", "a: 1", a))
		require.ErrorIs(t, w.Add("G", "a.yml", "a: 2", a), bundle.ErrDuplicate)
		require.NoError(t, w.Close())

		archive, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
		require.NoError(t, err)
		require.Len(t, archive.File, 2)
		require.Equal(t, "G/a.yml", archive.File[0].Name)
		metadata, err := fs.ReadFile(archive, want[0])
		require.NoError(t, err)
		require.Equal(t, want[1], string(metadata))

		b, err := readZip(out.Bytes(), bundle.Options{})
		require.NoError(t, err)
		require.Equal(t, a.DataKey, b.Files[0].DataKey)
	}
}

func TestZipWriter_AttributesComeBack(t *testing.T) {
	for _, text := range []string{"", "null", "~", "yes", "<<", " a ", "\n a\n\tb \r\n", "a: #b", "说明 😀", "\x01\u0085\u2028\ufeff", "'\"\\", strings.Repeat("word  ", 90), strings.Repeat("\xff", 90)} {
		a := bundle.Attributes{Type: new("json"), App: &text, Description: &text, Tags: &text, DataKey: &text, Use: &text, Effect: &text, Schema: &text}
		var out bytes.Buffer
		w := bundle.NewZipWriter(&out, bundle.FormatNew)
		require.NoError(t, w.Add("G", "a", "1", a))
		require.NoError(t, w.Close())
		b, err := readZip(out.Bytes(), bundle.Options{})
		require.NoError(t, err)
		require.Equal(t, a, b.Files[0].Attributes)
	}
}

func TestWriters_OddNamesComeBack(t *testing.T) {
	names := []string{".", "..", "...", "..data", "a.", "ab", "AB", "Ab", "aB", ".git", ".DS_Store", ".metadata.yml", ".meta.yml", "a:b", "../x", `a\b`, "%2E"}
	names = append(names, ".circleci", "META-INF", strings.Repeat("x", 256), strings.Repeat("x", 254)+".", strings.Repeat("X", 254)+".")
	fill := func(w *bundle.Writer) (want []string) {
		for _, group := range names {
			for _, id := range names {
				require.NoError(t, w.Add(group, id, group+id, bundle.Attributes{}))
				want = append(want, group+"/"+id+"="+group+id)
			}
		}
		require.NoError(t, w.Close())
		return want
	}
	for _, format := range []bundle.Format{bundle.FormatNew, bundle.FormatOld} {
		var out bytes.Buffer
		want := fill(bundle.NewZipWriter(&out, format))
		name := filepath.Join(folderOf(t, "a.zip", out.String()), "a.zip")
		b, err := bundle.Open(name, bundle.Options{})
		require.NoError(t, err)
		require.Equal(t, want, contents(t, b))
		require.NoError(t, b.Close())
	}

	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, root.Close()) })
	want := fill(bundle.NewFolderWriter(root))
	b, err := bundle.Open(dir, bundle.Options{})
	require.NoError(t, err)
	require.Equal(t, want, contents(t, b))
	seen := map[string]bool{}
	for _, f := range b.Files {
		require.False(t, seen[strings.ToLower(f.Path)], "%s differs from another path only in case", f.Path)
		seen[strings.ToLower(f.Path)] = true
		info, err := root.Stat(f.Path)
		require.NoError(t, err)
		require.Equal(t, fs.FileMode(0o600), info.Mode())
	}
	require.ErrorIs(t, bundle.NewFolderWriter(root).Add("ab", "ab", "other", bundle.Attributes{}), fs.ErrExist)
}

func TestFolderWriter_MergeInto_KeepsPathsAndOtherItems(t *testing.T) {
	t.Parallel()
	const items = "metadata:\n- {group: H, dataId: b, appName: shop}\n- {group: G, dataId: AB, appName: old}\n"
	for name, metadata := range map[string]string{".metadata.yml": items, ".metadata.yaml": items, ".meta.yml": "H.b.app=shop\nG.AB.app=old"} {
		dir := folderOf(t, "loose", "old", "G/ab", "stays", "G/%41B", "old", "H/b", "stays", name, metadata)
		staged := t.TempDir()
		root, err := os.OpenRoot(staged)
		require.NoError(t, err)
		w := bundle.NewFolderWriter(root)
		obsolete, err := w.MergeInto(os.DirFS(dir))
		require.NoError(t, err)
		require.Equal(t, name != ".metadata.yml", obsolete == name)
		for _, k := range [][2]string{{"DEFAULT_GROUP", "loose"}, {"G", "AB"}, {"G", "aB"}, {"h", "c"}} {
			require.NoError(t, w.Add(k[0], k[1], "new", bundle.Attributes{}))
		}
		require.NoError(t, w.Close())
		require.NoError(t, root.Close())

		b, err := bundle.Open(staged, bundle.Options{DefaultGroup: "DEFAULT_GROUP"})
		require.NoError(t, err)
		var paths []string
		for _, f := range b.Files {
			paths = append(paths, f.Path)
			require.Nil(t, f.App)
		}
		require.Equal(t, []string{"loose", "G/%41B", "G/%61B", "%68/c"}, paths)
		written, err := os.ReadFile(filepath.Join(staged, ".metadata.yml"))
		require.NoError(t, err)
		require.Contains(t, string(written), "- group: H\n  dataId: b\n  appName: shop\n")
	}
}

// Exports are kept in version control, so a new YAML library must not change their quotes.
func TestWriter_KeepsTheQuotesOfMetadata(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("word ", 40) + "end"
	for value, want := range map[string]string{
		"<<": `"<<"`, "yes": "yes", "1.10": `"1.10"`, "": `""`, "a: b": "'a: b'", "a\nb": `"a\nb"`,
		"订单": "订单", long: long,
	} {
		root, err := os.OpenRoot(t.TempDir())
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, root.Close()) })
		w := bundle.NewFolderWriter(root)
		require.NoError(t, w.Add("G", "a", "1", bundle.Attributes{Description: &value}))
		require.NoError(t, w.Close())
		written, err := root.ReadFile(".metadata.yml")
		require.NoError(t, err)
		require.Equal(t, "metadata:\n- group: G\n  dataId: a\n  type: text\n  desc: "+want+"\n", string(written))
	}
}

func TestPack_CompressesUnlessManyFilesFitTheLimit(t *testing.T) {
	t.Parallel()
	content := strings.Repeat("a", 2000)
	files := make([]bundle.File, 1000)
	for n := range files {
		files[n] = bundle.File{Group: "G", DataID: strconv.Itoa(n), Size: len(content), Content: func() (string, error) { return content, nil }}
	}
	for _, c := range []struct {
		files, otherBytes int
		compressed        bool
	}{{10, 0, true}, {1000, 0, false}, {1000, bundle.MaxUpload, true}} {
		files[0].Size = len(content) + c.otherBytes
		packed, err := bundle.Pack(files[:c.files])
		require.NoError(t, err)
		require.Equal(t, c.compressed, len(packed) < c.files*len(content)/2, c)
		b, err := readZip(packed, bundle.Options{})
		require.NoError(t, err)
		require.Len(t, b.Files, c.files)
		require.Equal(t, bundle.Checksum([]byte(content)), b.Files[c.files-1].MD5)
	}
}
