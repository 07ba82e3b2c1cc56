package syntax

import (
	"cmp"
	"context"
	"errors"
	"strings"
)

// The limits of [Flatten]. Its budget counts bytes: each node costs nodeBytes, its key and its value.
const (
	maxTreeCost   = 60_000 // see [MaxCost]
	maxDepth      = 2 * springDepth
	nodeBytes     = 128
	minBudget     = 256 << 10
	maxBudget     = 8 << 20
	budgetPerByte = 32
)

// The errors of [Flatten]. They quote no content.
var (
	ErrNoKeys     = errors.New("the format has no keys")
	ErrUnparsable = errors.New("the content cannot be parsed into keys")
	ErrTooLarge   = errors.New("the content has too many keys, or is nested too deeply")
)

// Property is a key as Spring Boot names it, such as a.b[0].c, with its value as text.
type Property struct{ Key, Value string }

// Flatten returns the properties of a YAML, JSON or properties text in the order of their first definition.
// The last definition of a key wins. Null and empty collections have an empty value. The keys of a document that
// applies only to some profiles start with those, as in "(prod) server.port".
//
// It expands aliases, but stops with [ErrTooLarge] at a budget that depends on the size of content. It also fails
// with [ErrNoKeys], [ErrUnparsable] or the error of ctx.
func Flatten(ctx context.Context, format, content string) ([]Property, error) {
	f := flattener{budget: min(minBudget+budgetPerByte*len(content), maxBudget), positions: map[string]int{}}
	text := strings.ToValidUTF8(strings.TrimPrefix(content, "\uFEFF"), "\uFFFD")
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	err := ErrNoKeys
	switch format {
	case "yaml":
		err = f.readYAML(ctx, text)
	case "json":
		err = f.readJSON(text)
	case "properties":
		err = f.readProperties(text)
	}
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	return f.all, nil
}

// flattener collects the properties of a text.
type flattener struct {
	budget    int
	document  []Property // of the current document, with duplicates
	all       []Property
	positions map[string]int // in all
}

// spend charges the budget for a node with some bytes of text.
func (f *flattener) spend(bytes int) error {
	if f.budget -= nodeBytes + bytes; f.budget < 0 {
		return ErrTooLarge
	}
	return nil
}

func (f *flattener) add(key, value string) error {
	f.document = append(f.document, Property{key, value})
	return f.spend(len(key) + len(value))
}

// endDocument moves the properties of the current document to the result.
func (f *flattener) endDocument() error {
	var profiles []string
	for _, p := range f.document {
		if name, _, _ := strings.Cut(p.Key, "["); p.Value != "" && (name == "spring.config.activate.on-profile" || name == "spring.profiles") {
			profiles = append(profiles, p.Value)
		}
	}
	prefix := ""
	if profiles != nil {
		prefix = "(" + strings.Join(profiles, ",") + ") "
	}
	for _, p := range f.document {
		if f.budget -= len(prefix); f.budget < 0 {
			return ErrTooLarge
		}
		p.Key = prefix + p.Key
		if n, ok := f.positions[p.Key]; ok {
			f.all[n] = p
		} else {
			f.positions[p.Key], f.all = len(f.all), append(f.all, p)
		}
	}
	f.document = f.document[:0]
	return nil
}
