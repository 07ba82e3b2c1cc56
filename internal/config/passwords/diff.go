package passwords

import (
	"strings"

	"github.com/aymanbagabas/go-udiff"
)

// changed stands for a hidden value in a new line that would look like the line that it replaces.
const changed = Mask + " (changed)"

// Diff returns the unified diff of two contents, normally with masks. It compares the contents themselves, so a line
// whose password has changed shows as changed. from and to are the labels of the sides.
func Diff(from, to, before, after string, unmasked bool) string {
	// The edits come from the same content, so they cannot be inconsistent.
	diff, _ := udiff.ToUnifiedDiff(from, to, before, udiff.Lines(before, after), udiff.DefaultContextLines)
	if unmasked || len(diff.Hunks) == 0 {
		return diff.String()
	}
	old := Lines(before)
	current := Lines(after)
	shift := 0 // from the number of a line before the change to that after it
	for _, hunk := range diff.Hunks {
		removed := make(map[string]bool)
		at := max(hunk.FromLine-1, 0)
		for n := range hunk.Lines {
			line := &hunk.Lines[n]
			switch line.Kind {
			case udiff.Delete:
				line.Content = old[at]
				removed[strings.TrimSpace(line.Content)] = true
				at++
				shift--
			case udiff.Insert:
				line.Content = marked(line.Content, current[at+shift], removed)
				shift++
			case udiff.Equal:
				if old[at] == line.Content { // its key may be another one now
					line.Content = current[at+shift]
				} else {
					line.Content = old[at]
				}
				at++
			}
		}
	}
	return diff.String()
}

// marked returns a masked new line, with a note if only its mask hides the change.
func marked(plain, masked string, removed map[string]bool) string {
	if masked != plain && removed[strings.TrimSpace(masked)] {
		return strings.Replace(masked, Mask, changed, 1)
	}
	return masked
}
