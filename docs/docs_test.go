// Package docs_test checks that the documentation refers only to what exists.
package docs_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// read returns the contents of all files that match the patterns.
func read(t *testing.T, patterns ...string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, path := range paths {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			files[path] = string(text)
		}
	}
	require.NotEmpty(t, files, patterns)
	return files
}

func TestLinks_LeadToFilesAndHeadings(t *testing.T) {
	for page, text := range read(t, "*.md", "protocol/*.md", "../*.md") {
		for _, link := range regexp.MustCompile(`\]\(([^)#:]*)#?([^):]*)\)`).FindAllStringSubmatch(text, -1) {
			target := page
			if link[1] != "" {
				target = filepath.Join(filepath.Dir(page), link[1])
			}
			require.FileExists(t, target, page)
			if link[2] != "" {
				headings := strings.ReplaceAll(strings.ToLower(read(t, target)[target]), " ", "-")
				require.Regexp(t, `(?m)^#+-`+link[2]+`$`, headings, page)
			}
		}
	}
}

func TestArchitecture_ShowsAllPackages(t *testing.T) {
	page := read(t, "architecture.md")["architecture.md"]
	list := exec.CommandContext(t.Context(), "go", "list", "-f", "{{if .GoFiles}}{{.ImportPath}}{{end}}", "rollcall/...")
	packages, err := list.Output()
	require.NoError(t, err)
	for path := range strings.FieldsSeq(string(packages)) {
		if name := strings.TrimPrefix(path, "rollcall/"); !strings.HasPrefix(name, "examples/") {
			require.Contains(t, page, "\n| `"+name+"` |")
		}
	}
}

func TestArchitecture_NamesExist(t *testing.T) {
	page := read(t, "architecture.md")["architecture.md"]
	for _, name := range regexp.MustCompile("`([a-z]+)\\.([A-Z]\\w*)\\.?([A-Z]\\w*)?`").FindAllStringSubmatch(page, -1) {
		declaration := regexp.MustCompile(`(?m)^(type|func) ` + name[2] + `\b`)
		if name[3] != "" {
			declaration = regexp.MustCompile(`(?m)^func \(\w+ \*?` + name[2] + `\) ` + name[3] + `\(`)
		}
		found := false
		for _, code := range read(t, "../"+name[1]+"/*.go", "../server/"+name[1]+"/*.go", "../cmd/rollcall/internal/"+name[1]+"/*.go") {
			found = found || declaration.MatchString(code)
		}
		require.True(t, found, name[0])
	}
}

func TestIndex_LeadsToEveryPage(t *testing.T) {
	pages := read(t, "*.md")
	index := pages["README.md"]
	delete(pages, "README.md")
	for page := range pages {
		require.Contains(t, index, "]("+page+")")
	}
}

func TestREADME_IsShortAndEqualInBothLanguages(t *testing.T) {
	pages := read(t, "../README*.md")
	facts := regexp.MustCompile(`\]\(docs/[^)]*\.md[^)]*\)|(?m)^\$ .*|\| [\d,.]+ `)
	require.Equal(t, facts.FindAllString(pages["../README.md"], -1), facts.FindAllString(pages["../README.zh.md"], -1))
	require.LessOrEqual(t, strings.Count(pages["../README.md"], "\n"), 130)
}
