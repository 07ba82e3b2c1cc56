package search

import (
	"context"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Bounds of the search for similar names.
const (
	minSimilarBytes = 3 // of the text; a shorter one is similar to too many names
	maxSimilarBytes = 64
	maxSimilarNames = 10_000 // those of the query's namespace come first
	maxSpellings    = 20_000 // edit distances that one search computes
)

// addSimilar adds the services and configurations whose names contain the text apart from separators,
// or else its nearest correction. Only names that the caller may read suggest a correction.
func (f *Finder) addSimilar(ctx context.Context, best *ranking, q Query) error {
	text := strings.Join(words(q.Text), "")
	isName := strings.ContainsFunc(text, unicode.IsLetter) && !strings.ContainsAny(q.Text, "=*:")
	if !isName || len(text) < minSimilarBytes || len(text) > maxSimilarBytes {
		return nil
	}
	configs, err := f.Configs.Keys(ctx, appconfig.Filter{Visible: q.Configs})
	if err != nil {
		return err
	}
	services := f.Registry.Search(naming.Search{Visible: q.Services})
	var hits []api.SearchHit
	var names [][]string
	offer := func(kind string, keys []naming.ServiceKey, here bool) {
		for _, k := range keys {
			if (k.Namespace == q.Namespace) == here && len(hits) < maxSimilarNames {
				hits, names = append(hits, hitOf(kind, k)), append(names, words(k.Name))
			}
		}
	}
	for _, here := range []bool{true, false} {
		offer(api.HitService, services, here)
		offer(api.HitConfiguration, configs, here)
	}
	add := func(text string) (found bool) {
		for n, hit := range hits {
			if fit := fitOfName(strings.Join(names[n], ""), text); fit > none {
				best.add(hit, fit)
				found = true
			}
		}
		return found
	}
	if !add(text) {
		if meant := correction(text, names); meant != "" {
			add(meant)
		}
	}
	return nil
}

// words splits a name in lower case at everything but letters and digits.
func words(name string) []string {
	return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// correction returns the word, or the first words of a name, that text may be a misspelling of; empty if there is none.
func correction(text string, names [][]string) string {
	if utf8.RuneCountInString(text) < len(text) {
		return "" // Typo allows one edit in three bytes, which could replace every character of a Chinese text
	}
	spellings := make(map[string]bool)
	offer := func(s string) {
		if len(s) >= minSimilarBytes && len(s) <= 2*len(text) && len(spellings) < maxSpellings {
			spellings[s] = true
		}
	}
	for _, name := range names {
		var start string
		for _, word := range name {
			offer(word)
			if len(start) < 2*len(text) {
				start += word
				offer(start)
			}
		}
	}
	edits := 1
	if len(text) > 4 {
		edits = 2 // two swapped letters
	}
	return nearest.Typo(text, slices.Sorted(maps.Keys(spellings)), edits)
}
