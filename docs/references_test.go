package docs_test

import (
	"bytes"
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestReferences_LeadToFilesAndSections(t *testing.T) {
	require.Empty(t, strings.Join(brokenReferences(t, os.DirFS("..")), "\n"))
}

func TestReferences_BrokenOnesAreFound(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"a/a.go", "// See wire.md 1.2, 3 and L1, and b/b.go.", ""},
		{"a/a.go", `const name = "none.md"`, ""},
		{"a/a.go", "// See https://example.com/none.md, *_test.go and app.yaml.", ""},
		{"a/a.go", "// See protocol/twice.md.", ""},
		{"a/a.yaml", "helm.sh/resource-policy: keep", ""},
		{"docs/page.md", "[twice](twice.md)", ""},
		{"a/testdata/TestRecorded_A/1.txt", `{"dataId": "none.md"}`, ""},
		{"a/a.go", "// See none.md.", "none.md does not exist"},
		{"a/a.go", "/* See a/b.go. */", "a/b.go does not exist"},
		{"a/a.go", "// See twice.md.", "twice.md is ambiguous"},
		{"a/a.go", "// See wire.md 1.", "has no section 1"},
		{"a/a.go", "// See wire.md section 4.", "has no section 4"},
		{"a/a.go", "// See (wire.md\n\t// 1.2 to 1.3).", "has no section 1.3"},
		{"a/a.proto", "// See wire.md L2.", "has no section L2"},
		{"Makefile", "\tscripts/none.sh", "scripts/none.sh does not exist"},
		{"docs/page.md", "`docs/none.yaml`", "docs/none.yaml does not exist"},
		{"a/testdata/a.json", `{"note": "400 (none.md C1)"}`, "none.md does not exist"},
	} {
		broken := brokenReferences(t, fstest.MapFS{
			"docs/contribute/protocol/wire.md":  {Data: []byte("## 1.2 Ports\n## 3 Errors\n| L1 | a rule |\n")},
			"docs/contribute/protocol/twice.md": {}, "docs/twice.md": {}, "b/b.go": {},
			c.file: {Data: []byte(c.text)},
		})
		if c.want == "" {
			require.Empty(t, broken, c.text)
			continue
		}
		require.Len(t, broken, 1, c.text)
		require.Contains(t, broken[0], c.want)
	}
}

const sectionNumber = `[A-Z]?\d+(?:\.\d+)*\b`

var (
	// fileReference matches a file name and the section numbers after it.
	fileReference = regexp.MustCompile(`([\w./*$:{}<>%-]*\w\.(md|go|proto|sh|json|txt|ya?ml|svg))\b` +
		`((?:\s+(?:sections?\s+)?` + sectionNumber + `)(?:(?:,|\s+and|\s+to)\s+` + sectionNumber + `)*)?`)
	sectionNumbers = regexp.MustCompile(sectionNumber)
	commentMarks   = regexp.MustCompile(`(?m)^\s*//`)
)

// brokenReferences describes each reference in a tree to a missing file, or to a missing section of a
// page in docs/contribute/protocol or of integration/compat/cases.md.
func brokenReferences(t *testing.T, tree fs.FS) (broken []string) {
	t.Helper()
	files := sourceFiles(t, tree)
	for _, from := range files {
		content, err := fs.ReadFile(tree, from)
		require.NoError(t, err)
		for _, m := range referencesIn(prose(from, content)) {
			name, extension := m[1], m[2]
			if !ofRepository(tree, name, extension) {
				continue
			}
			targets := resolve(files, from, name)
			switch {
			case len(targets) == 0:
				broken = append(broken, fmt.Sprintf("%s: %s does not exist", from, name))
			case len(targets) > 1 && extension == "md":
				broken = append(broken, fmt.Sprintf("%s: %s is ambiguous: write one of %v", from, name, targets))
			case path.Dir(targets[0]) == "docs/contribute/protocol", targets[0] == "integration/compat/cases.md":
				page, err := fs.ReadFile(tree, targets[0])
				require.NoError(t, err)
				for _, number := range sectionNumbers.FindAllString(m[3], -1) {
					// A section is a heading, a rule is a row of a table.
					if !bytes.Contains(page, []byte("# "+number+" ")) && !bytes.Contains(page, []byte("\n| "+number+" |")) {
						broken = append(broken, fmt.Sprintf("%s: %s has no section %s", from, targets[0], number))
					}
				}
			}
		}
	}
	return broken
}

// referencesIn returns the matches of fileReference. Most of the recordings' text has none, and
// the expression is slow.
func referencesIn(text string) (matches [][]string) {
	for part := range strings.SplitSeq(text, `"`) {
		if strings.Contains(part, ".") {
			matches = append(matches, fileReference.FindAllStringSubmatch(part, -1)...)
		}
	}
	return matches
}

// sourceFiles lists the files of a tree without those of Git, builds and installed clients.
func sourceFiles(t *testing.T, tree fs.FS) (files []string) {
	t.Helper()
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "bin", "data", "node_modules", "target"}, d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular():
			files = append(files, name)
		}
		return nil
	}))
	return files
}

// prose returns the part of a file that can hold references: the comments of Go, and all of other text.
func prose(name string, content []byte) string {
	isRecording := strings.Contains(name, "/testdata/TestRecorded") // names the files of a Nacos server
	if isRecording || bytes.IndexByte(content, 0) >= 0 {
		return ""
	}
	if path.Ext(name) == ".go" {
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(name, -1, len(content)), content, nil, scanner.ScanComments)
		content = nil
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			if kind == token.COMMENT {
				content = append(content, text+"\n"...)
			}
		}
	}
	return commentMarks.ReplaceAllString(string(content), "")
}

// ofRepository reports whether a name means one file of the repository. URLs, absolute paths and
// patterns do not. A data file does only with a folder of the repository: app.yaml is a user's.
func ofRepository(tree fs.FS, name, extension string) bool {
	if strings.ContainsAny(name, "*$:{}<>%") || name[0] == '/' || name[0] == '_' {
		return false
	}
	if strings.HasPrefix(name, "production/") { // the directory that rollcall init writes
		return false
	}
	if slices.Contains([]string{"md", "go", "proto", "sh"}, extension) {
		return !strings.HasPrefix(name, "google/protobuf/") && name != "helm.sh" // the domain of Helm's annotations
	}
	folder, _, _ := strings.Cut(name, "/")
	info, err := fs.Stat(tree, folder)
	return folder == "testdata" || err == nil && info.IsDir() && !slices.Contains([]string{".", "bin", "data"}, folder)
}

// resolve returns the file that a name means in the folder of another file or above it, or else all files
// whose path ends with the name.
func resolve(files []string, from, name string) (targets []string) {
	for folder := from; folder != "."; {
		folder = path.Dir(folder)
		if target := path.Join(folder, name); slices.Contains(files, target) {
			return []string{target}
		}
	}
	for _, file := range files {
		if strings.HasSuffix(file, "/"+name) {
			targets = append(targets, file)
		}
	}
	return targets
}
