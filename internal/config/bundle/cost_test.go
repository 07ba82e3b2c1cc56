package bundle_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

// packed returns a compressed zip with metadata and n files of one content.
func packed(t testing.TB, name, metadata string, n int, content string) string {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	add := func(name, text string) {
		f, err := w.Create(name)
		require.NoError(t, err)
		_, err = f.Write([]byte(text))
		require.NoError(t, err)
	}
	add(name, metadata)
	for i := range n {
		add(fmt.Sprint("G/", i), content)
	}
	require.NoError(t, w.Close())
	return out.String()
}

// The bound is 100 MB for 1 MB. The test takes a fifth of both.
func TestRead_SmallInput_AllocatesLittle(t *testing.T) {
	times := strings.Repeat
	var rows strings.Builder
	for n := range 2000 {
		fmt.Fprintf(&rows, "(%d,1,1),", n)
	}
	table := insert + rows.String() + "('a',1,1);"
	for name, source := range map[string]string{
		"large files":    packed(t, ".meta.yml", "", 11, times("\x00", bundle.MaxFileSize)),
		"long value":     packed(t, ".metadata.yml", "a: "+times("a", 8<<20), 200, "1"),
		"tags":           packed(t, ".metadata.yml", "%TAG !e! tag:"+times("a", 60_000)+"\n---\n"+times("- !e!a 1\n", 5000), 1, "1"),
		"old metadata":   packed(t, ".meta.yml", times("\n", 8<<20), 200, "1"),
		"names":          insert + "(" + times("a,", 80_000) + "1);",
		"wide rows":      "REPLACE config_info VALUES " + times("("+times("1,", 16)+"1),", 5000),
		"shared content": table + "UPDATE config_info SET content = '" + times("a", 100_000) + "';",
		"functions":      table + times("UPDATE config_info SET md5 = CONCAT("+times("NULL,", 60)+"1);", 20),
	} {
		require.Less(t, len(source), 200_000, name)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _ = readDump(source) // a refusal must be as cheap as a result
		runtime.ReadMemStats(&after)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(20e6), name)
	}
}

func TestScript_LeavesOutOtherTables(t *testing.T) {
	t.Parallel()
	b, err := readDump("INSERT INTO his_config_info VALUES\n('history\n');" + insert + "('a','G','1\r\r\n');")
	require.NoError(t, err)
	require.NotContains(t, string(b.Script()), "history")
	again, err := readDump(string(b.Script()))
	require.NoError(t, err)
	require.Equal(t, contents(t, b), contents(t, again))
	require.Equal(t, "public/G/a (line 3)", again.Files[0].Path)
}

func FuzzReadZip(f *testing.F) {
	f.Add([]byte(packed(f, ".metadata.yml", itemA, 2, "1")))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if b, err := readZip(raw, bundle.Options{}); err == nil {
			require.NotEmpty(t, contents(t, b))
		}
	})
}

func FuzzReadZip_Metadata(f *testing.F) {
	f.Add(itemA)
	f.Add("G.a.app=shop\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{".metadata.yml", ".meta.yml"} {
			if b, err := readZip(zipOf(t, "G/a", "1", name, text), bundle.Options{}); err == nil {
				require.Contains(t, contents(t, b), "G/a=1")
			}
		}
	})
}
