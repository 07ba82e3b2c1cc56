// Package docs_test checks that the documentation refers only to what exists.
package docs_test

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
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

// The architecture page refers to the package comments instead of listing the packages.
func TestPackages_HaveComments(t *testing.T) {
	const format = "{{if and .GoFiles (not .Doc)}}{{.ImportPath}}{{end}}"
	undocumented, err := exec.CommandContext(t.Context(), "go", "list", "-f", format, "../...").Output()
	require.NoError(t, err)
	require.Empty(t, strings.Fields(string(undocumented)))
}

func TestArchitecture_NamesExist(t *testing.T) {
	page := read(t, "contribute/architecture.md")["contribute/architecture.md"]
	for _, name := range regexp.MustCompile("`([a-z]+)\\.([A-Z]\\w*)\\.?([A-Z]\\w*)?`").FindAllStringSubmatch(page, -1) {
		declaration := regexp.MustCompile(`(?m)^(type|func) ` + name[2] + `\b`)
		if name[3] != "" {
			declaration = regexp.MustCompile(`(?m)^func \(\w+ \*?` + name[2] + `\) ` + name[3] + `[(\[]`)
		}
		found := false
		for _, code := range read(t, "../"+name[1]+"/*.go", "../*/internal/"+name[1]+"/*.go", "../cmd/*/internal/"+name[1]+"/*.go", "../server/internal/*/"+name[1]+"/*.go", "../internal/"+name[1]+"/*.go") {
			found = found || declaration.MatchString(code)
		}
		require.True(t, found, name[0])
	}
}

// A translation may instead be linked from its English page, and a page of the protocol from the index of those.
func TestIndex_LeadsToEveryPage(t *testing.T) {
	pages := markdownPages(t, os.DirFS(".."))
	linksTo := func(from, to string) bool {
		return slices.ContainsFunc(links(from, pages[from]), func(l link) bool { return l.file == to })
	}
	for name := range pages {
		if !strings.HasPrefix(name, "docs/") || name == "docs/README.md" {
			continue
		}
		found := linksTo("docs/README.md", name) || linksTo(path.Dir(name)+"/README.md", name)
		if english, ok := strings.CutSuffix(name, ".zh.md"); ok {
			found = found || linksTo(english+".md", name)
		}
		if !found {
			t.Errorf("no index links to %s", name)
		}
	}
}

func TestStart_HasTheSameCommandsInChinese(t *testing.T) {
	pages := read(t, "start/*.md")
	for name, text := range pages {
		if !strings.HasSuffix(name, ".zh.md") {
			chinese, translated := pages[strings.TrimSuffix(name, "md")+"zh.md"]
			require.True(t, translated, "%s has no Chinese page", name)
			require.Equal(t, codeLines(text), codeLines(chinese), name)
		}
	}
}

// comment matches a comment of the shell, YAML, Go or Java.
var comment = regexp.MustCompile(`(^|\s)(#|//) .*`)

// codeLines returns the lines of all fenced blocks that have a language, without comments. Translations may change
// comments, and diagrams, which have no language or text.
func codeLines(page string) (lines []string) {
	for _, block := range fenced.FindAllStringSubmatch(page, -1) {
		if block[1] == "" || block[1] == "text" {
			continue
		}
		for line := range strings.Lines(block[2]) {
			if line = strings.TrimSpace(comment.ReplaceAllString(line, "")); line != "" {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// Users know releases by their versions. The benchmarks name the commit that was measured.
func TestPages_HaveCommitsOfReleasesOnlyInUpgrade(t *testing.T) {
	upgrade := read(t, "operate/upgrade.md")["operate/upgrade.md"]
	var commits []string
	for _, word := range regexp.MustCompile(`\b[0-9a-f]{7}\b`).FindAllString(upgrade, -1) {
		if strings.ContainsAny(word, "abcdef") {
			commits = append(commits, word)
		}
	}
	require.Subset(t, commits, []string{"6b4a145", "7ef36c7", "8d5923b", "5a62944", "1b8ec5e"})
	anyCommit := regexp.MustCompile(strings.Join(commits, "|"))
	for name, text := range markdownPages(t, os.DirFS("..")) {
		if name != "docs/operate/upgrade.md" && name != "docs/reference/benchmarks.md" {
			if commit := anyCommit.FindString(text); commit != "" {
				t.Errorf("%s has the commit %s: write the version", name, commit)
			}
		}
	}
}

func TestREADME_IsShortAndEqualInBothLanguages(t *testing.T) {
	pages := read(t, "../README*.md")
	facts := regexp.MustCompile(`\]\(docs/[^)]*\.md[^)]*\)|(?m)^\$ .*|\| [\d,.]+ `)
	// The Chinese README links to the translations of the start pages, which have other anchors.
	english := regexp.MustCompile(`(\]\(docs/start/\w+)\.md[^)]*`).ReplaceAllString(pages["../README.md"], "$1.zh.md")
	chinese := regexp.MustCompile(`(\.zh\.md)#[^)]*`).ReplaceAllString(pages["../README.zh.md"], "$1")
	require.Equal(t, facts.FindAllString(english, -1), facts.FindAllString(chinese, -1))
	require.LessOrEqual(t, strings.Count(pages["../README.md"], "\n"), 130)
}
