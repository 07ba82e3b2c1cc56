package appconfig

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/config/syntax"
)

// compare is [diffPair.compare] with the options of the command.
func (d *diffCommand) compare(p diffPair) (_ *diffItem, err error) {
	if d.keys {
		p, err = d.byKeys(p)
	}
	if err != nil {
		return nil, err
	}
	return p.compare(d.showSecrets)
}

// byKeys returns a pair whose contents are the sorted keys with their values, so that order, comments and formatting
// make no difference. A pair without readable keys stays as it is.
func (d *diffCommand) byKeys(p diffPair) (diffPair, error) {
	if p.from.md5 == p.to.md5 || p.from.secret || p.to.secret {
		return p, nil
	}
	flat := p
	storedType := cmp.Or(p.from.attributes.Type, new(""))
	for _, side := range []*diffSide{&flat.from, &flat.to} {
		if side.content == nil {
			continue
		}
		content, err := side.content()
		if err != nil {
			return p, err
		}
		format := syntax.FormatOf(*cmp.Or(side.attributes.Type, storedType), p.dataID)
		lines, err := keyLines(d.command.Context(), format, content)
		if err != nil {
			cli.Printf(d.command.ErrOrStderr(), "note: %s/%s is compared by line, because %v\n", p.group, p.dataID, err)
			return p, d.command.Context().Err()
		}
		side.content = func() (string, error) { return lines, nil }
	}
	return flat, nil
}

// keyLines returns one line for each key, as Spring Boot names it.
func keyLines(ctx context.Context, format, content string) (string, error) {
	properties, err := syntax.Flatten(ctx, format, content)
	slices.SortFunc(properties, func(a, b syntax.Property) int { return cmp.Compare(a.Key, b.Key) })
	var lines strings.Builder
	for _, p := range properties {
		lines.WriteString(inOneLine(p.Key) + ": " + inOneLine(p.Value) + "\n")
	}
	return lines.String(), err
}

// inOneLine quotes a text that needs escapes, or that has spaces at an end.
func inOneLine(text string) string {
	if quoted := strconv.Quote(text); quoted != `"`+strings.TrimSpace(text)+`"` {
		return quoted
	}
	return text
}
