package syntax

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func validTexts() map[string][]string {
	return map[string][]string{
		"yaml": {
			"", "# only a comment\n", "---\n", "a: 1\n---\na: 2\n...\n---\n# empty\n",
			"base: &b {x: 1}\nmore: &m {y: 1}\nc:\n  <<: *b\n  <<: *m\n  x: 2\n",
			"a: &默认 1\nb: *默认\n", "a: &主库 x\nb: &读库 y\n*主库 : 1\n*读库 : [*主库]\n",
			"%YAML 1.2\n%TAG !e! tag:example.com,2000:\n%OTHER x\n---\na: !!str 1\n",
			`a: "\uD83D\uDE00 \ud83d\ude00 \U0001F600"`, "名字: 值 😀\n", "a: 1\t# c\nb: |\n  \tx\n",
			"? " + strings.Repeat("k", 5000) + "\n: 1\n", "a: \"x\"#c\nb: [1]#c\nc: \"#fff\"\n", "a: [-, +, http://h:1/]\n",
			"${a}: 1\n${b}: ${x:${y}}\n", `{a: "${", b: "}"}`,
		},
		"json": {
			"{\n// c\n}", "{}", "1", "\"text\"\n", "{\n\t\"a\": [1e999, 123456789012345678901234567890, -0.0]\n}\n",
			`{"a": "\/ \uD83D\uDE00 \uDE00 名字 😀", "a": null}`, `{"a": "${open", "b": "\"@"}`,
			`{"a": ${x}, "b": [${x:1}, ${a:${b}}, @x@, @project.version@], "c": 1${x}.${y}, ${k}: ${m:{"a":1}}}`, "${all}",
		},
		"toml": {
			"", "# only a comment\n", "a.b = 1\na.c = 1979-05-27T07:32:00Z\n[t.u]\n[t]\n\"名字\" = '😀'\n[[v]]\nx = 1\n[[v]]\nx = 2\n[v.w]\n",
			"a = {\n\tb = 07:32,\n\tc = \"\\e\\x41\",\n}\n", "a = [{x = 1}, {x = 1}]\n", `a = 'C:\users'`,
			"a = ${x} # it's\nb = [${x:1}, @x@]\nc = {d = ${a:${b}}}\ne = ${h}:${p}\n${k} = 1\n${l} = 1\n[${t}]\n",
			"a = \"\"\"\n\"${x}\"\"\"\"\nb = '''${'''\nc = @project.version@\n",
		},
		"xml": {
			"<a/>", "<?xml version=\"1.0\" encoding=\"GBK\"?>\n<配置 名='值'>😀</配置>\n<!-- end -->\n",
			"<?xml version='1.1' standalone='yes' ?><a>&#x1;</a>", "<?xml version=\"1.0\" encoding=\"GBK\"?><a>\xc5\xe4</a>",
			"<!DOCTYPE a [\n<!ENTITY e \"<b>'</b>\">\n<!-- it's -->\n]>\n<a x=\"&amp;\">&e;</a>",
			`<!DOCTYPE a SYSTEM "absent.dtd"><a>&nbsp;</a>`, `<p:a xmlns:p="u" p:x="1" x='"'><q:b/><![CDATA[<&]]></p:a>`,
			`<?xml version="1.0" encoding="@encoding@"?><?xml-stylesheet href="a"?><a x="${x:1}">${a:${b}} @x@</a>`, "<𠀀 a:b:c=''/>",
		},
		"properties": {
			"", "# \\u\n  ! C:\\users\n", "a\n=b\nc:d\ne f\na=again\n", "a=1,\\\n   2\\", "a=\\u4e2d\\u00\\\n  E9 名字\n",
			`a=C:\temp\new\Users`, `a=C:\\users`, "a=${b}\nb=${a}\nc=${open\n", "[section]\n",
		},
	}
}

// savedForms returns text as different editors save it.
func savedForms(text string) []string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	return []string{text, crlf, "\uFEFF" + text, "\uFEFF" + crlf, strings.ReplaceAll(text, "\n", "\r")}
}

func TestCheck_ValidText_PassesInEverySavedForm(t *testing.T) {
	for format, texts := range validTexts() {
		for _, text := range texts {
			for _, form := range append(savedForms(text), strings.TrimSuffix(text, "\n"), text+"\n\n") {
				require.Nil(t, Check(format, form), "%q", form)
			}
		}
	}
}

func TestCheck_BrokenText_NamesPlaceAndCause(t *testing.T) {
	for _, c := range []struct{ format, text, place, cause string }{
		{"yaml", "a: 1\n b: 2\n", "2:3", "mapping values"},
		{"yaml", "a:\n    b: 1\n  c: 2\n", "3:3", "starts in line 1"},
		{"yaml", "a:\n\tb: 1\n", "2:1", "not tabs"},
		{"yaml", "a:\n  b: 1\n\tc: 1\n", "3:1", "not tabs"},
		{"yaml", "a: 1\n---\nb:\n  c: 1\n  \"c\": 2\n", "5:3", "defined in line 4"},
		{"yaml", "${a}: 1\n${a}: 2\n", "2:1", "defined in line 1"},
		{"yaml", "名字: \"x\nb: 1\n", "1:5", "not closed"},
		{"yaml", "a: 1\nb:2\nc: 3\n", "2:1", "expected ':'"},
		{"yaml", "a: [名字, }\n", "1:9", "expected node"},
		{"yaml", "[#0", "1:4", "expected node"},
		{"yaml", "a: [\"x\"#c\n, 名字, }\n", "2:7", "expected node"},
		{"yaml", "a: [${名字}, @x@, }\n", "1:17", "expected node"},
		{"yaml", "a: @x@\nb: 1\nb: 2\n", "3:1", "defined in line 2"},
		{"yaml", "a: |\n\n    \n  x\n", "3:1", "remove its spaces"},
		{"yaml", "名字:\t1\n", "1:4", "a tab cannot stand here"},
		{"yaml", "a: 1\n\t\nb: [\n", "2:1", "not tabs"},
		{"yaml", "a: 1\n b: 2\nc:\t3\n", "2:3", "mapping values"},
		{"yaml", "a: 1\n" + strings.Repeat("k", 1025) + ": 1\n", "2:1", "1024 characters"},
		{"yaml", "a: !x 1\n---\nb: *\n", "3:5", "put the value in quotes"},
		{"yaml", `a: "C:\dir"`, "1:7", "use single quotes"},
		{"yaml", "a: [1, 2\n", "1:9", "expected ','"},
		{"yaml", "a: *none\n", "1:4", "unknown anchor"},
		{"yaml", "名: &有 1\n字: [*有, *默认, 2]\n", "2:9", "unknown anchor '默认'"},
		{"yaml", "a: &主库 1\nb: *读库\n", "2:4", "unknown anchor '读库'"},
		{"yaml", "a: &ay 1\nb: &aa 1\nc: &ba 1\nd: *默认\n", "4:4", "unknown anchor '默认'"},
		{"yaml", "a: &默认 1\nb: [*aa, *ba, *ay]\n", "2:5", "unknown anchor 'aa'"},
		{"yaml", "a: @x\n", "1:4", "cannot start with @; put it in quotes"},
		{"yaml", "a: ${x: y}\n", "1:7", "mapping values"},
		{"yaml", "a: 1\n名: \x01\n", "2:4", "control"},
		{"json", "", "1:1", "unexpected end"},
		{"json", "{\"a\": 1\n", "1:8", "unexpected end"},
		{"json", "{\"a\": 1,\n}", "1:8", "comma"},
		{"json", "{}\n{}", "2:1", "after top-level"},
		{"json", "{\"a\": \"x\n}", "1:9", "not closed"},
		{"json", "{\n/* c\n}", "2:1", "comment is not closed"},
		{"json", "{/* 名\n字 */ x}", "2:6", "'x'"},
		{"json", "{\"a\": 1, // c\n}", "1:8", "comma"},
		{"json", `{"名": ${字}，"b": 1}`, "1:12", "invalid character"},
		{"json", `{"名": "字"，"b": 1}`, "1:10", "'，'"},
		{"json", `[${名字}, @x@, x]`, "1:14", "'x'"},
		{"json", `["\u12"]`, "1:3", "hexadecimal"},
		{"json", `[${open]`, "1:2", "'$'"},
		{"toml", "a = 1\n'a' = 2\n", "2:1", "defined in line 1"},
		{"toml", "[a]\nb.c = 1\n[a.b]\n", "3:4", "defined in line 2"},
		{"toml", "a = {b = 1, b = 2}\n", "1:13", "defined in line 1"},
		{"toml", "a = [${名字}, 2024-13-01]\n", "1:13", "date"},
		{"toml", "a = \"x\nb = 1\n", "1:7", "new lines"},
		{"toml", "a = 1\nb =", "2:3", "expected value"},
		{"toml", "a = 1 2\n", "1:7", "expected newline"},
		{"xml", "<a>\n <名></a>", "2:5", "<名> of line 2"},
		{"xml", "<a/>\n<b/>", "2:1", "one root"},
		{"xml", "<a/>\n x", "2:2", "outside"},
		{"xml", "<a/></a>", "1:5", "closes no"},
		{"xml", "<a>\n<b>\n", "2:1", "<b> is not closed"},
		{"xml", "<a>\n<!-- x\n", "2:1", "not closed"},
		{"xml", "<!-- x -->\n", "1:11", "no root"},
		{"xml", "\n<?xml version=\"1.0\"?><a/>", "2:1", "declaration"},
		{"xml", `<a x="1" x="2"/>`, "1:10", "already has"},
		{"xml", `<a x="1"y="2"/>`, "1:9", "space"},
		{"xml", `<a x=1/>`, "1:6", "unquoted"},
		{"xml", `<a>h?x=1&y=2</a>`, "1:9", "&amp;"},
		{"xml", `<!DOCTYPE a [<!ENTITY e "">]><a>&f;</a>`, "1:33", "&f;"},
		{"xml", `<a><!x></a>`, "1:4", "DOCTYPE"},
		{"properties", "a=1\n名=C:\\users\n", "2:5", "four hexadecimal"},
		{"properties", "a=\\u12\n34=1\n", "1:3", "four hexadecimal"},
		{"properties", "a=\\\n  # \\u1", "2:5", "four hexadecimal"},
	} {
		t.Run(c.format+" "+c.text, func(t *testing.T) {
			for _, form := range savedForms(c.text) {
				err := Check(c.format, form)
				require.NotNil(t, err)
				require.False(t, err.Warning)
				require.Equal(t, c.place, fmt.Sprintf("%d:%d", err.Line, err.Column), err.Message)
				require.Contains(t, err.Message, c.cause)
			}
		})
	}
}

func TestError_NamesFormatAndPlace(t *testing.T) {
	require.EqualError(t, Check("yaml", "a: 1\na: 2"), "yaml, line 2, column 1: the key is already defined in line 1")
}

func TestFormatOf_TypeDecidesBeforeName(t *testing.T) {
	for _, c := range [][3]string{
		{"", "a.YML", "yaml"},
		{"text", "a.b.json", "json"},
		{"unset", "a.toml", "toml"},
		{"XML", "a.json", "xml"},
		{"yml", "a", "yaml"},
		{"properties", "a", "properties"},
		{"html", "a.xml", ""},
		{"", "yaml", ""},
		{"", "a.txt", ""},
	} {
		require.Equal(t, c[2], FormatOf(c[0], c[1]), c)
	}
	require.Nil(t, Check("", "{"))
}

func numbered(pattern string, count int) string {
	var text []byte
	for i := range count {
		text = fmt.Appendf(text, pattern, i)
	}
	return string(text)
}

func TestCheck_ManyKeys_FindsErrorInLastLine(t *testing.T) {
	for format, pattern := range map[string]string{"yaml": "key%d: 1\n", "toml": "key%d = 1\n"} {
		err := Check(format, numbered(pattern, 150_000)+numbered(pattern, 1))
		require.NotNil(t, err)
		require.Equal(t, 150_001, err.Line)
	}
}

func TestCheck_TextThatExpands_AllocatesBoundedMemory(t *testing.T) {
	aliases, entities := "a0: &a0 [x]\n", `<!ENTITY e0 "x">`
	for i := range 40 {
		aliases += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
		entities += fmt.Sprintf(`<!ENTITY e%d "&e%d;&e%[2]d;">`, i+1, i)
	}
	for name, c := range map[string][2]string{
		"aliases":      {"yaml", aliases},
		"flow entries": {"yaml", "[" + strings.Repeat("a,", 1<<20) + "]"},
		"tag prefix":   {"yaml", "%TAG !e! " + strings.Repeat("p", 1<<20) + "\n---\n" + strings.Repeat("- !e!x\n", 2000)},
		"entities":     {"xml", "<!DOCTYPE a [" + entities + "]><a>&e40;</a>"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		require.Nil(t, Check(c[0], c[1]), name)
		runtime.ReadMemStats(&after)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(400<<20), name)
	}
}

func TestCheck_EndlessNesting_IsAnError(t *testing.T) {
	for format, text := range map[string]string{
		"yaml": strings.Repeat("[", 2<<20), "json": strings.Repeat("[", 2<<20),
		"toml": "a=" + strings.Repeat("[", 2<<20), "xml": strings.Repeat("<a>", 600_000),
	} {
		require.NotNil(t, Check(format, text), format)
	}
}

func FuzzCheck(f *testing.F) {
	for _, texts := range validTexts() {
		for _, text := range texts {
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, format := range []string{"yaml", "json", "xml", "toml", "properties"} {
			if err := Check(format, text); err != nil {
				require.Positive(t, err.Line)
				require.Positive(t, err.Column)
				require.LessOrEqual(t, err.Column, len(text)+1)
				require.NotEmpty(t, err.Message)
				require.True(t, utf8.ValidString(err.Message))
			}
		}
	})
}
