package appconfig

import (
	"cmp"
	"strings"

	"rollcall/naming"
)

// Kept compares the main content with a change from one version to another. It counts the lines that the change has
// added, or else removed, and those that are still as it has left them. Both are 0 if a version cannot be read.
func (s *Store) Kept(k naming.ServiceKey, from, to int64) (kept, changed int) {
	lines, err := view(s, k, func(c *snapshot) (lines [3]map[string]bool, _ error) {
		for n, number := range []int64{from, to, c.Live.Find("").Number} {
			v, err := c.numbered(number)
			if v == nil {
				return lines, cmp.Or(err, ErrMissing)
			}
			lines[n] = make(map[string]bool)
			for line := range strings.Lines(v.Content) {
				lines[n][strings.TrimRight(line, "\r\n")] = true
			}
		}
		return lines, nil
	})
	if err != nil {
		return 0, 0
	}
	before, after, live := lines[0], lines[1], lines[2]
	count := func(in, notIn map[string]bool, isLive bool) {
		for line := range in {
			if notIn[line] || strings.TrimSpace(line) == "" {
				continue
			}
			changed++
			if live[line] == isLive {
				kept++
			}
		}
	}
	count(after, before, true)
	if changed == 0 {
		count(before, after, false)
	}
	return kept, changed
}
