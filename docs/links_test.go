package docs_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestLinks_LeadToFilesAndHeadings(t *testing.T) {
	require.Empty(t, strings.Join(deadLinks(t, os.DirFS("..")), "\n"))
}

func TestLinks_DeadOnesAreFound(t *testing.T) {
	const page = "# Title\n## What's `--grace`, and why?\n## 安装（Linux）\n## [Go](a.md) SDK\n## Title\n```sh\n# comment\n```\n"
	for _, c := range []struct {
		file, text string
		dead       bool
	}{
		{"docs/b/b.md", "[a](../a/a.md#whats---grace-and-why) [a](../a/a.md#go-sdk) [a](../a/a.md#title-1)", false},
		{"docs/b/b.md", "[a](../a/a.md#安装linux) [a](../a/a.md#%E5%AE%89%E8%A3%85linux)", false},
		{"docs/b/b.md", "# B\n[b](#b) [a](../a) [c](https://example.com/none.md)\n```go\nf[T](x)\n```\n", false},
		{"a.go", `const hint = "see docs/a/a.md#title."`, false},
		{"docs/b/b.md", "[a](a.md)", true},
		{"docs/b/b.md", "[b](#title)", true},
		{"docs/b/b.md", "[a](../a/a.md#comment)", true},
		{"docs/b/b.md", "[a](../a/a.md#title-2)", true},
		{"docs/b/b.md", "[a](../a/a.md#安装)", true},
		{"a.go", `const hint = "see docs/a.md"`, true},
		{"ui/a.ts", `const hint = 'docs/a/a.md#none'`, true},
		{"deploy/a.yaml", `description: "See docs/a/a.md#none."`, true},
	} {
		dead := deadLinks(t, fstest.MapFS{"docs/a/a.md": {Data: []byte(page)}, c.file: {Data: []byte(c.text)}})
		require.Equal(t, c.dead, len(dead) > 0, "%s: %q", c.text, dead)
	}
}

var (
	fenced       = regexp.MustCompile("(?ms)^ *```(\\w*)$(.*?)^ *```$")
	markdownLink = regexp.MustCompile(`\]\(([^)#:\s]*)(?:#([^)\s]*))?\)`)
	// printedLink matches a page as messages, alerts and comments refer to it: by its path in the repository.
	printedLink = regexp.MustCompile(`\b(docs/[\w./-]+\.md)(?:#([\p{L}\p{N}_-]+))?`)
	heading     = regexp.MustCompile(`(?m)^#+ +(.*?) *$`)
	// notInAnchor matches what GitHub removes from a heading: the targets of links, and punctuation but - and _.
	notInAnchor = regexp.MustCompile(`\]\([^)]*\)|[^\p{L}\p{M}\p{N}_ -]`)
)

// link is a path from the root of the tree, with an optional anchor.
type link struct{ file, anchor string }

// deadLinks describes each link in a tree to a missing file or heading. Tests, whose links may be made up, are left out.
func deadLinks(t *testing.T, tree fs.FS) (dead []string) {
	t.Helper()
	pages := markdownPages(t, tree)
	for _, from := range sourceFiles(t, tree) {
		content, err := fs.ReadFile(tree, from)
		require.NoError(t, err)
		if strings.HasSuffix(from, "_test.go") || !bytes.Contains(content, []byte("docs/")) && path.Ext(from) != ".md" {
			continue
		}
		found := links(from, pages[from])
		for _, m := range printedLink.FindAllStringSubmatch(string(content), -1) {
			found = append(found, link{m[1], m[2]})
		}
		for _, l := range found {
			if _, err := fs.Stat(tree, l.file); err != nil {
				dead = append(dead, fmt.Sprintf("%s: %s does not exist", from, l.file))
			} else if page, ok := pages[l.file]; ok && l.anchor != "" && !slices.Contains(anchors(page), l.anchor) {
				dead = append(dead, fmt.Sprintf("%s: %s has no heading #%s", from, l.file, l.anchor))
			}
		}
	}
	return dead
}

// markdownPages returns the Markdown files of a tree, by path.
func markdownPages(t *testing.T, tree fs.FS) map[string]string {
	t.Helper()
	pages := make(map[string]string)
	for _, name := range sourceFiles(t, tree) {
		if path.Ext(name) == ".md" {
			text, err := fs.ReadFile(tree, name)
			require.NoError(t, err)
			pages[name] = string(text)
		}
	}
	return pages
}

// links returns the relative links of a page.
func links(name, page string) (out []link) {
	for _, m := range markdownLink.FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		l := link{name, m[2]}
		if m[1] != "" {
			l.file = path.Join(path.Dir(name), m[1])
		}
		if anchor, err := url.PathUnescape(l.anchor); err == nil {
			l.anchor = anchor
		}
		out = append(out, l)
	}
	return out
}

// anchors returns the anchors that GitHub gives to the headings of a page. A repeated one gets a number.
func anchors(page string) (out []string) {
	for _, m := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		anchor := base
		for n := 1; slices.Contains(out, anchor); n++ {
			anchor = fmt.Sprintf("%s-%d", base, n)
		}
		out = append(out, anchor)
	}
	return out
}
