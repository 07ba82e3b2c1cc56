package adminapi

import (
	"slices"
	"strings"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/config/passwords"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/request/paging"
)

// Bounds of a search in contents.
const (
	maxMatchingLines = 10  // that are shown of one content
	excerptLength    = 160 // characters
	excerptLead      = 40  // characters before the match, in a line that is cut
	// searchBudget is the number of bytes after which a page ends, so that no request outlasts a timeout.
	// Each content counts searchOverhead more, for its decryption.
	searchBudget   = 64 << 20
	searchOverhead = 4 << 10
)

// contentSearch collects one page of matches. It holds one content at a time.
type contentSearch struct {
	text  string
	fold  func(string) string // keeps the lines and the number of characters
	plain bool                // passwords are not masked
	spent int
	found []api.ConfigMatch
}

func searchConfigs(q *request, in api.ConfigSearchQuery, asked api.ConfigSearch) (out api.ConfigMatches, err error) {
	size, cursor, err := paging.Read[configsCursor](in.Page)
	switch {
	case err != nil:
		return out, err
	case asked.Text == "":
		return out, missingValue("text", "send the text to find", "body.text is empty")
	case len(asked.Text) > maxSearchBytes:
		return out, tooLong("text", maxSearchBytes, "search for a shorter text",
			"body.text has %d bytes: the limit is %d", len(asked.Text), maxSearchBytes)
	case strings.ContainsAny(asked.Text, "\r\n"):
		return out, badValue("text", "search for a part of one line", "body.text has a line break")
	}
	f, err := q.configsIn(in.Namespace, in.Group, in.DataID)
	if err != nil {
		return out, err
	}
	s := contentSearch{fold: func(text string) string { return text }, found: []api.ConfigMatch{}}
	if asked.IgnoreCase {
		s.fold = strings.ToLower
	}
	s.text = s.fold(asked.Text)
	s.plain = asked.ShowSecrets
	for {
		if f.Released, f.Content = cursor.Releases, nil; !f.Released {
			f.Content = func(string) bool { return true }
		}
		for c, err := range q.Backend.Configs.All(q.Context(), f, cursor.Key) {
			switch {
			case err != nil:
				return out, err
			case len(s.found) >= size || s.spent >= searchBudget:
				return api.ConfigMatches{Items: s.found, Next: paging.Cursor(cursor)}, nil
			case !f.Released && c.Marked(), f.Released && q.Backend.Configs.IsSecret(c.ServiceKey):
			case !f.Released:
				s.read(c.ServiceKey, c.Version)
			default:
				if err := s.readReleases(q, c.ServiceKey); err != nil {
					return out, err
				}
			}
			cursor.Key = c.ServiceKey
		}
		if cursor.Releases {
			return api.ConfigMatches{Items: s.found}, nil
		}
		cursor = configsCursor{Releases: true}
	}
}

func (s *contentSearch) readReleases(q *request, k naming.ServiceKey) error {
	releases, err := q.Backend.Configs.Releases(k)
	for _, r := range releases {
		v, err := q.Backend.Configs.Version(q.Context(), k, r.Number)
		if err != nil {
			return err
		}
		if v != nil {
			s.read(k, v)
		}
	}
	return err
}

func (s *contentSearch) read(k naming.ServiceKey, v *appconfig.Version) {
	s.spent += len(v.Content) + searchOverhead
	folded := s.fold(v.Content)
	if !strings.Contains(folded, s.text) {
		return
	}
	match := api.ConfigMatch{ConfigName: api.ConfigNameOf(k), Number: v.Number, Release: v.Rule.Name()}
	shown := slices.Collect(strings.Lines(v.Content))
	if !s.plain {
		shown = passwords.Lines(v.Content)
	}
	for n, line := range shown {
		var foldedLine string
		foldedLine, folded, _ = strings.Cut(folded, "\n")
		before, _, found := strings.Cut(foldedLine, s.text)
		if !found {
			continue
		}
		if match.Count++; len(match.Lines) < maxMatchingLines {
			text := excerpt(strings.TrimRight(line, "\r\n"), utf8.RuneCountInString(before))
			match.Lines = append(match.Lines, api.ConfigLine{Line: n + 1, Excerpt: text})
		}
	}
	s.found = append(s.found, match)
}

// excerpt returns the part of a line around the character with an index. It is a copy, so that the content
// can be freed.
func excerpt(line string, at int) string {
	from := max(0, min(at-excerptLead, utf8.RuneCountInString(line)-excerptLength))
	var out strings.Builder
	if from > 0 {
		out.WriteRune('…')
	}
	n := 0
	for _, r := range line {
		if n++; n > from+excerptLength {
			out.WriteRune('…')
			break
		}
		if n > from {
			out.WriteRune(r)
		}
	}
	return out.String()
}
