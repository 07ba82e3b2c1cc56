package merge

import (
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// lines merges by line. With offersBoth, two insertions at one place can both be kept.
func (m *merger) lines(key string, v Versions, offersBoth bool) string {
	versions := [3][]string{linesOf(v.Base), linesOf(v.Mine), linesOf(v.Theirs)}
	var out strings.Builder
	for _, anchor := range anchorsOf(versions) {
		var between [3][]string
		for n, lines := range versions {
			at := slices.Index(lines, anchor)
			between[n] = lines[:at]
			versions[n] = lines[at+1:]
		}
		out.WriteString(m.hunk(key, between, offersBoth))
		out.WriteString(anchor)
	}
	return out.String() + m.hunk(key, versions, offersBoth)
}

func linesOf(text string) []string { return slices.Collect(strings.Lines(text)) }

// hunk merges the lines between two anchors.
func (m *merger) hunk(key string, versions [3][]string, offersBoth bool) string {
	base := strings.Join(versions[0], "")
	mine := strings.Join(versions[1], "")
	theirs := strings.Join(versions[2], "")
	if text, ok := oneSided(base, mine, theirs); ok {
		return text
	}
	c := Conflict{Key: key, Mine: mine, Theirs: theirs}
	myAddition, iAppend := strings.CutPrefix(mine, base)
	if offersBoth && iAppend && strings.HasPrefix(theirs, base) {
		c.Both = theirs + myAddition
	}
	return m.choose(c)
}

// anchorsOf returns the lines that occur once in each version, and that are part of no change.
func anchorsOf(versions [3][]string) []string {
	counts := make(map[string][3]int)
	for n, lines := range versions {
		for _, line := range lines {
			count := counts[line]
			count[n]++
			counts[line] = count
		}
	}
	base := versions[0]
	isChanged := make(map[string]bool)
	for _, side := range versions[1:] {
		for _, d := range lcs.DiffLines(base, side) {
			for _, line := range base[d.Start:d.End] {
				isChanged[line] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(base), func(line string) bool {
		return isChanged[line] || counts[line] != [3]int{1, 1, 1} || strings.TrimSpace(line) == ""
	})
}
