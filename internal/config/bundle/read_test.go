package bundle_test

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

// zipOf packs pairs of name and content.
func zipOf(t *testing.T, pairs ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for pair := range slices.Chunk(pairs, 2) {
		f, err := w.CreateHeader(&zip.FileHeader{Name: pair[0]})
		require.NoError(t, err)
		_, err = f.Write([]byte(pair[1]))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return out.Bytes()
}

func folderOf(t *testing.T, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(pairs, 2) {
		name := filepath.Join(dir, pair[0])
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(pair[1]), 0o600))
	}
	return dir
}

func readZip(raw []byte, o bundle.Options) (*bundle.Bundle, error) {
	return bundle.ReadZip(bytes.NewReader(raw), int64(len(raw)), o)
}

// contents returns GROUP/DATAID=CONTENT for each file, and ?PATH for each unrecognized entry.
func contents(t *testing.T, b *bundle.Bundle) []string {
	t.Helper()
	var out []string
	for _, f := range b.Files {
		content, err := f.Content()
		require.NoError(t, err)
		require.Len(t, content, f.Size)
		out = append(out, f.Group+"/"+f.DataID+"="+content)
	}
	for _, u := range b.Unrecognized {
		require.NotEmpty(t, u.Reason)
		out = append(out, "?"+u.Path)
	}
	return out
}

const itemA = "metadata:\n- {group: G, dataId: a, type: text}\n"

func TestReadZip_Layouts(t *testing.T) {
	for name, c := range map[string]struct{ entries, want []string }{
		"no metadata":         {[]string{"G/a", "1", "H/b", "2"}, []string{"G/a=1", "H/b=2"}},
		"one group":           {[]string{"G/a", "1"}, []string{"G/a=1"}},
		"no group":            {[]string{"a", "1"}, []string{"D/a=1"}},
		"parents":             {[]string{"x/", "", "x/y/", "", "x/y/G/", "", "x/y/G/a", "1"}, []string{"G/a=1"}},
		"similar groups":      {[]string{"x/G1/a", "1", "x/G2/a", "2"}, []string{"G1/a=1", "G2/a=2"}},
		"parent, loose file":  {[]string{"x/a", "1", "x/G/b", "2"}, []string{"D/a=1", "G/b=2"}},
		"parent, metadata":    {[]string{"x/G/a", "1", "x/.metadata.yml", itemA, "README", "r"}, []string{"G/a=1", "?README"}},
		"backslashes":         {[]string{`x\`, "", `x\G\`, "", `x\G\a`, "1", `x\.metadata.yml`, itemA}, []string{"G/a=1"}},
		"dots and slashes":    {[]string{"./", "", "./G/a", "1", "/G//b", "2"}, []string{"G/a=1", "G/b=2"}},
		"too deep":            {[]string{"DEFAULT_GROUP/a", "1", "DEFAULT_GROUP/old/a", "2"}, []string{"DEFAULT_GROUP/a=1", "?DEFAULT_GROUP/old/a"}},
		"leaves the zip":      {[]string{"G/a", "1", "../b", "2"}, []string{"G/a=1", "?../b"}},
		"items first":         {[]string{"G/b", "2", "G/a", "1", ".metadata.yml", itemA}, []string{"G/a=1", "G/b=2"}},
		"item without a file": {[]string{"G/b", "2", ".metadata.yml", itemA}, []string{"G/b=2", "?G/a"}},
		"both metadata files": {[]string{".meta.yml", "", "G/a", "1", ".metadata.yml", itemA}, []string{"G/a=1", "?.meta.yml"}},
		"empty metadata":      {[]string{"G/a", "1", ".metadata.yml", "# none\n"}, []string{"G/a=1"}},
		"bytes stay":          {[]string{"G/a.bak", "\ufeffa: 1\r\n\r\n"}, []string{"G/a.bak=\ufeffa: 1\r\n\r\n"}},
		"clutter": {[]string{
			"x/G/a", "1", "__MACOSX/x/G/._a", "\xff", "x/G/._a", "\xff", ".DS_Store", "\xff", "x/G/Thumbs.db", "\xff", "x/.git/HEAD", "h",
			"x/.gitignore", "i", "x/G/a~", "0", "x/G/#a#", "0", "x/G/.a.swp", "\xff",
		}, []string{"G/a=1"}},
	} {
		t.Run(name, func(t *testing.T) {
			b, err := readZip(zipOf(t, c.entries...), bundle.Options{DefaultGroup: "D"})
			require.NoError(t, err)
			require.Equal(t, c.want, contents(t, b))
		})
	}
}

func TestReadZip_AsNacos_LeavesOutUnlistedAndLooseFiles(t *testing.T) {
	b, err := readZip(zipOf(t, "G/a", "1", "G/b", "2", "c", "3", ".metadata.yml", itemA), bundle.Options{OnlyListed: true})
	require.NoError(t, err)
	require.Equal(t, []string{"G/a=1", "?G/b", "?c"}, contents(t, b))
	require.True(t, b.Unrecognized[0].Unlisted)
}

func TestReadZip_NewMetadata_ValuesAreText(t *testing.T) {
	metadata := "\ufeffmetadata:\r\n- group: 007\r\n  dataId: 1.10\r\n  type: YML\r\n  appName: true\r\n  desc: ''\r\n  use: !!binary YQFi\r\n  description: x\r\n"
	b, err := readZip(zipOf(t, "007/1.10", "1", ".metadata.yml", metadata), bundle.Options{})
	require.NoError(t, err)
	require.Equal(t, bundle.FormatNew, b.Format)
	require.Equal(t, bundle.Attributes{Type: new("yaml"), App: new("true"), Description: new(""), Use: new("a\x01b")}, b.Files[0].Attributes)
	require.Equal(t, "c4ca4238a0b923820dcc509a6f75849b", b.Files[0].MD5)
	require.Equal(t, []string{`.metadata.yml has the unknown key "description", which is ignored`}, b.Warnings)
}

func TestReadZip_OldMetadata_NamesApplications(t *testing.T) {
	b, err := readZip(zipOf(t, "G/a.b.yml", "1", "G/c", "2", ".meta.yml", "\ufeffG.a.b~yml.app = shop \r\n\r\n"), bundle.Options{OnlyListed: true})
	require.NoError(t, err)
	require.Equal(t, bundle.FormatOld, b.Format)
	require.Equal(t, bundle.Attributes{App: new("shop")}, b.Files[0].Attributes)
	require.Zero(t, b.Files[1].Attributes)
}

func TestTypeOf(t *testing.T) {
	for id, want := range map[string]string{"a.YML": "yaml", "a.b.json": "json", "json": "text", "a.conf": "text", "a.": "text"} {
		require.Equal(t, want, bundle.TypeOf(id), id)
	}
}

func TestReadZip_Faults(t *testing.T) {
	good := zipOf(t, "G/a", "content")
	withMetadata := func(text string) []byte { return zipOf(t, "G/a", "1", ".metadata.yml", text) }
	for name, c := range map[string]struct {
		raw  []byte
		kind error
		text string
	}{
		"no zip":         {[]byte("a: 1"), bundle.ErrUnreadable, "not a zip"},
		"truncated":      {good[:len(good)-30], bundle.ErrUnreadable, "part of one"},
		"damaged":        {bytes.Replace(good, []byte("content"), []byte("CONTENT"), 1), bundle.ErrUnreadable, "G/a cannot be read"},
		"no bytes":       {nil, bundle.ErrEmpty, "no bytes"},
		"no entries":     {zipOf(t), bundle.ErrEmpty, "no configuration"},
		"none known":     {zipOf(t, "a\n", "1"), bundle.ErrEmpty, `such as a\n`},
		"twice":          {zipOf(t, "G/a", "1", `G\a`, "2"), bundle.ErrDuplicate, "G/a"},
		"GBK":            {zipOf(t, "G/a", "\xc4\xe3", "G/b", "b\n\xc4\xe3"), bundle.ErrEncoding, "G/b is not UTF-8: line 2"},
		"large file":     {zipOf(t, "G/a", strings.Repeat("x", bundle.MaxFileSize+1)), bundle.ErrLimit, "G/a has more than"},
		"two exports":    {zipOf(t, "x/.metadata.yml", itemA, "y/.metadata.yml", itemA), bundle.ErrMetadata, "several exports"},
		"old line":       {zipOf(t, "G/a", "1", ".meta.yml", "G.a.app=x\nG"), bundle.ErrMetadata, "line 2"},
		"no YAML":        {withMetadata("metadata: ]"), bundle.ErrMetadata, "line 1"},
		"other key":      {withMetadata("items: []"), bundle.ErrMetadata, "one key metadata"},
		"no list":        {withMetadata("metadata: x"), bundle.ErrMetadata, "list of items"},
		"no item":        {withMetadata("metadata: [x]"), bundle.ErrMetadata, "must have keys"},
		"no group":       {withMetadata("metadata:\n- dataId: a"), bundle.ErrMetadata, "line 2: the item needs group"},
		"list as a text": {withMetadata("metadata:\n- configTags: [a]"), bundle.ErrMetadata, "configTags must be a text"},
		"key twice":      {withMetadata("metadata:\n- group: a\n  group: b"), bundle.ErrMetadata, "group twice"},
		"item twice":     {withMetadata(itemA + "---\n" + itemA), bundle.ErrMetadata, "second item"},
		"many values":    {withMetadata("metadata: [" + strings.Repeat("a,", 100_000)), bundle.ErrLimit, "too many values"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := readZip(c.raw, bundle.Options{})
			require.ErrorIs(t, err, c.kind)
			require.ErrorContains(t, err, c.text)
		})
	}
}

// repeated returns a zip with n copies of a content, each behind a header that change has edited.
func repeated(t *testing.T, n int, content []byte, change func(*zip.FileHeader)) []byte {
	t.Helper()
	var packed, out bytes.Buffer
	deflate, err := flate.NewWriter(&packed, flate.BestSpeed)
	require.NoError(t, err)
	_, err = deflate.Write(content)
	require.NoError(t, err)
	require.NoError(t, deflate.Close())
	w, sum := zip.NewWriter(&out), crc32.ChecksumIEEE(content)
	for i := range n {
		h := &zip.FileHeader{Name: fmt.Sprint("G/", i), Method: zip.Deflate, CRC32: sum, CompressedSize64: uint64(packed.Len()), UncompressedSize64: uint64(len(content))}
		change(h)
		f, err := w.CreateRaw(h)
		require.NoError(t, err)
		_, err = f.Write(packed.Bytes())
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return out.Bytes()
}

func TestReadZip_Headers(t *testing.T) {
	large := bytes.Repeat([]byte("x"), bundle.MaxFileSize)
	b, err := readZip(repeated(t, 1, large, func(*zip.FileHeader) {}), bundle.Options{})
	require.NoError(t, err)
	require.Equal(t, bundle.MaxFileSize, b.Files[0].Size)

	_, err = readZip(repeated(t, 1, large, func(h *zip.FileHeader) { h.UncompressedSize64 = 1 }), bundle.Options{})
	require.ErrorIs(t, err, bundle.ErrUnreadable, "the declared size is wrong")
	_, err = readZip(repeated(t, 1, large, func(h *zip.FileHeader) { h.Flags |= 1 }), bundle.Options{})
	require.ErrorContains(t, err, "password")
	_, err = readZip(repeated(t, 1, large, func(h *zip.FileHeader) { h.SetMode(fs.ModeSymlink) }), bundle.Options{})
	require.ErrorContains(t, err, "it is a link")
	_, err = readZip(repeated(t, bundle.MaxFiles+1, []byte("x"), func(*zip.FileHeader) {}), bundle.Options{})
	require.ErrorIs(t, err, bundle.ErrLimit)
}

func TestReadZip_TooLargeUnpacked(t *testing.T) {
	raw := repeated(t, bundle.MaxSize/bundle.MaxFileSize+1, bytes.Repeat([]byte("x"), bundle.MaxFileSize), func(*zip.FileHeader) {})
	_, err := readZip(raw, bundle.Options{})
	require.ErrorIs(t, err, bundle.ErrLimit)
	require.ErrorContains(t, err, "unpacked")
}

func TestOpen_Folder(t *testing.T) {
	dir := folderOf(t, "G/a", "1", "b", "2", "G/old/c", "3", ".git/HEAD", "h", "G/a~", "0", ".metadata.yml", itemA)
	b, err := bundle.Open(dir, bundle.Options{DefaultGroup: "D"})
	require.NoError(t, err)
	require.Equal(t, []string{"G/a=1", "D/b=2", "?G/old"}, contents(t, b))

	require.NoError(t, os.WriteFile(filepath.Join(dir, "G/a"), []byte(strings.Repeat("9", 100_000)), 0o600))
	require.Equal(t, []string{"G/a=1", "D/b=2", "?G/old"}, contents(t, b), "a small file is read once")
	require.NoError(t, b.Close())

	b, err = bundle.Open(dir, bundle.Options{DefaultGroup: "D"})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "G/a"), []byte(strings.Repeat("8", 100_000)), 0o600))
	_, err = b.Files[0].Content()
	require.ErrorContains(t, err, "G/a has changed")
	require.NoError(t, b.Close())

	_, err = bundle.Open(folderOf(t, "a", "1", "D/a", "2"), bundle.Options{DefaultGroup: "D"})
	require.ErrorIs(t, err, bundle.ErrDuplicate)
	_, err = bundle.Open(filepath.Join(dir, "none"), bundle.Options{})
	require.ErrorIs(t, err, bundle.ErrUnreadable)
}

func TestOpen_VolumeOfKubernetes(t *testing.T) {
	dir := folderOf(t, "..2026_01_01.1/a", "1", "..2026_01_01.1/G/b", "2")
	for link, target := range map[string]string{"..data": "..2026_01_01.1", "a": "..data/a", "G": "..data/G"} {
		require.NoError(t, os.Symlink(target, filepath.Join(dir, link)))
	}
	b, err := bundle.Open(dir, bundle.Options{DefaultGroup: "D"})
	require.NoError(t, err)
	require.Equal(t, []string{"G/b=2", "D/a=1"}, contents(t, b))

	require.NoError(t, os.Symlink("..data/gone", filepath.Join(dir, "gone")))
	_, err = bundle.Open(dir, bundle.Options{DefaultGroup: "D"})
	require.ErrorIs(t, err, bundle.ErrUnreadable)
}
