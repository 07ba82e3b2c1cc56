package textfile

import (
	"encoding/binary"
	"encoding/pem"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

const gbk = "\xd5\xc5\xc8\xfd" // 张三

func asUTF16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func asUTF32(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, r := range text {
		out = order.AppendUint32(out, uint32(r))
	}
	return string(out)
}

// saved returns a text in each encoding and with each line end.
func saved(text string) (out []string) {
	for _, end := range []string{"\n", "\r\n", "\r"} {
		plain := strings.ReplaceAll(text, "\n", end)
		marked := "\uFEFF" + plain
		out = append(out, plain, marked, asUTF16(binary.LittleEndian, marked), asUTF16(binary.BigEndian, marked))
	}
	return out
}

func written(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "notes.txt")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestRead_EveryMarkAndLineEnd(t *testing.T) {
	for _, text := range []string{"", "a", "name: 张三 🙂\n\n é\n"} {
		for _, content := range saved(text) {
			got, err := Read(written(t, content))
			require.NoError(t, err, "%q", content)
			require.Equal(t, text, got)
		}
	}
}

func TestRead_RefusalNamesFileAndLine(t *testing.T) {
	for content, line := range map[string]string{
		"a: 1\nb: " + gbk:                          "2",
		"a: 1\rb: caf\xe9":                         "2",
		"\uFEFFa: 1\nb: caf\xe9":                   "2",
		"a: 1\nb: caf\uFFFD":                       "2",
		asUTF16(binary.LittleEndian, "a: 张"):       "1",
		asUTF16(binary.BigEndian, "port: 1"):       "1",
		asUTF32(binary.LittleEndian, "\uFEFFa: 1"): "1",
		asUTF32(binary.BigEndian, "\uFEFFa: 1"):    "1",
		"\xff\xfea\x00b":                           "1",
		"\xff\xfe\n\x00\x3d\xd8a\x00":              "2",
		"\xff\xfe\x3d\xd8":                         "1",
		"port: 8848\n\x00\x00\x00\x00":             "2",
	} {
		path := written(t, content)
		_, err := Read(path)
		require.ErrorContains(t, err, path+" is not UTF-8: line "+line+" ", "%q", content)
		require.ErrorContains(t, err, "save it as UTF-8")
	}
	_, err := Read(filepath.Join(t.TempDir(), "absent"))
	require.ErrorIs(t, err, fs.ErrNotExist)
	_, err = Read(t.TempDir())
	require.ErrorContains(t, err, "is a directory")
}

func TestData_KeepsTheReplacementCharacter(t *testing.T) {
	for _, content := range saved("caf\uFFFD\n") {
		got, err := Data(written(t, content))
		require.NoError(t, err)
		require.Equal(t, "caf\uFFFD\n", got)
	}
	for _, content := range []string{"\uFFFD\n" + gbk, "\uFFFD\na\x00"} {
		_, err := Data(written(t, content))
		require.ErrorContains(t, err, "is not UTF-8: line 2")
	}
}

func TestASCII_AllowsAnyCommentButNoWideText(t *testing.T) {
	got, err := ASCII(written(t, "# "+gbk+"\r\n\uFEFFkey"))
	require.NoError(t, err)
	require.Equal(t, "# "+gbk+"\nkey", got)
	_, err = ASCII(written(t, asUTF32(binary.LittleEndian, "\uFEFFkey")))
	require.ErrorContains(t, err, "is not UTF-8")
}

func TestLine_IsTheOnlyOne(t *testing.T) {
	for _, text := range []string{" pä ss ", " pä ss \n", " pä ss \n\n \n"} {
		for _, content := range saved(text) {
			got, err := LineFrom("input", strings.NewReader(content))
			require.NoError(t, err)
			require.Equal(t, " pä ss ", got)
		}
	}
	for content, want := range map[string]string{"": "is empty", "\uFEFF\r\n": "is empty", "hidden\nmore": "more than one line", "\nhidden": "more than one line", "hidden" + gbk: "not UTF-8"} {
		_, err := Line(written(t, content))
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "hidden")
	}
}

func TestVerbatim_KeepsUTF8AndRefusesTheRest(t *testing.T) {
	for _, content := range []string{"", "\uFEFFa: 张三\r\nb\r", "one\x00two\uFFFD"} {
		got, err := Verbatim(written(t, content))
		require.NoError(t, err)
		require.Equal(t, content, got)
	}
	for _, content := range []string{gbk, asUTF16(binary.LittleEndian, "\uFEFFa: 1")} {
		_, err := Verbatim(written(t, content))
		require.ErrorContains(t, err, "not UTF-8")
	}
}

func TestPEM_KeepsEveryBlockOrRefuses(t *testing.T) {
	block := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("content")}))
	indented := "  " + strings.ReplaceAll(block, "\n", " \n  ")
	for _, content := range append(saved(block+block), "\uFEFF"+block+"\uFEFF"+block, "name: "+gbk+"\n"+block+block, indented+indented) {
		got, err := PEM(written(t, content))
		require.NoError(t, err)
		for range 2 {
			var b *pem.Block
			b, got = pem.Decode(got)
			require.NotNil(t, b, "%q", content)
			require.Equal(t, "content", string(b.Bytes))
		}
	}
	for content, want := range map[string]string{
		"\n":                                 "is empty",
		"\x30\x82\x01\x0a":                   "convert DER",
		block + block[:35]:                   "damaged",
		strings.ReplaceAll(block, "\n", " "): "damaged",
		strings.TrimSpace(block) + block:     "damaged",
	} {
		_, err := PEM(written(t, content))
		require.ErrorContains(t, err, want)
	}
}

// Any bytes are read as clean text or refused by name, and each way to save a text reads the same.
func FuzzRead(f *testing.F) {
	for _, seed := range append(saved("a: 张三 🙂\nb\n"), "", gbk, "\xff\xfe\x00", "\xfe\xff\xd8\x3d", "PK\x03\x04", "a\x00b\x00") {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, content string) {
		if got, err := VerbatimFrom("input", strings.NewReader(content)); err == nil {
			require.Equal(t, content, got)
			require.True(t, utf8.ValidString(got))
		}
		text, err := ReadFrom("input", strings.NewReader(content))
		if err != nil {
			require.True(t, strings.HasPrefix(err.Error(), "input "), err)
			return
		}
		require.True(t, utf8.ValidString(text))
		require.False(t, strings.ContainsAny(text, "\r\x00"))
		for _, again := range saved("#" + text) {
			got, err := ReadFrom("input", strings.NewReader(again))
			require.NoError(t, err)
			require.Equal(t, "#"+text, got)
		}
	})
}
