package merge

import (
	"context"
	"errors"
	"slices"
	"strings"
)

// Choice decides a conflict.
type Choice string

// The choices.
const (
	Mine   Choice = "mine"
	Theirs Choice = "theirs"
	Both   Choice = "both"
)

// ErrChoices refuses choices that do not belong to the conflicts of a merge.
var ErrChoices = errors.New("there must be one choice for each conflict: mine, theirs, or both where it is offered")

// Versions are a content and two edits of it.
type Versions struct{ Base, Mine, Theirs string }

// Conflict is a place that both sides have changed. A side without text has removed it, or does not have it.
type Conflict struct {
	Key          string // empty in a merge by line
	Mine, Theirs string
	Both         string // the text with the changes of both sides; empty: there is none
}

// Result is a merged content. Without choices, it has [Mine] at each conflict.
type Result struct {
	Content   string
	Conflicts []Conflict
	IsByLine  bool // the format has keys, but a version is invalid or too large for them
}

// Merge combines the edits. format is that of syntax.FormatOf. choices is empty, or decides the conflicts that a call
// with the same versions has returned. It fails with [ErrChoices], or with the error of ctx.
func Merge(ctx context.Context, format string, v Versions, choices []Choice) (Result, error) {
	endsInNewline := func(text string) bool { return text == "" || strings.HasSuffix(text, "\n") }
	keepsNewline := changed(endsInNewline(v.Base), endsInNewline(v.Mine), endsInNewline(v.Theirs))
	for _, text := range []*string{&v.Base, &v.Mine, &v.Theirs} {
		if !endsInNewline(*text) {
			*text += "\n"
		}
	}
	m := &merger{choices: choices}
	content := plan(ctx, format, v)(m)
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	if len(choices) > 0 && !slices.EqualFunc(m.conflicts, choices, Conflict.offers) {
		return Result{}, ErrChoices
	}
	if !keepsNewline {
		content = strings.TrimSuffix(content, "\n")
	}
	return Result{content, m.conflicts, m.isByLine}, nil
}

func (c Conflict) offers(choice Choice) bool {
	return choice == Mine || choice == Theirs || (choice == Both && c.Both != "")
}

// strategy returns the merged content. Its conflicts do not depend on the choices.
type strategy func(*merger) string

// plan returns the finest strategy whose result is right by key, apart from its conflicts.
func plan(ctx context.Context, format string, v Versions) strategy {
	if content, isTrivial := oneSided(v.Base, v.Mine, v.Theirs); isTrivial {
		return func(*merger) string { return content }
	}
	outline, hasKeys := outlineOf(format)
	byLine := func(m *merger) string {
		m.isByLine = hasKeys
		return m.lines("", v, !hasKeys) // keeping both texts could define a key twice
	}
	want, isReadable := expectationOf(ctx, format, v)
	if !isReadable {
		return byLine
	}
	asWhole := func(m *merger) string { return m.choose(Conflict{Mine: v.Mine, Theirs: v.Theirs}) }
	base := outline(ctx, v.Base)
	mine := outline(ctx, v.Mine)
	theirs := outline(ctx, v.Theirs)
	if base == nil || mine == nil || theirs == nil {
		return asWhole
	}
	byKey := func(doubted keySet) strategy {
		return func(m *merger) string {
			m.doubted = doubted
			return join(m.entry("", base, mine, theirs), "")
		}
	}
	first := new(merger)
	wrong, isValid := want.check(ctx, format, byKey(keySet{})(first))
	wrong = slices.DeleteFunc(wrong, keySetOf(first.contested).touches)
	isExplained := isValid || len(first.contested) > 0
	if len(wrong) == 0 && isExplained {
		return byKey(keySet{})
	}
	// The entries of the wrong keys are not the cause if those are aliases, or if the result is invalid. It is then
	// usually an entry that one side has added or removed.
	for _, doubted := range [][]string{wrong, slices.Concat(wrong, want.reshaped)} {
		doubting := byKey(keySetOf(doubted))
		trial := new(merger)
		doubting(trial)
		contested := keySetOf(trial.contested)
		isUncontested := func(key string) bool { return !contested.touches(key) }
		if len(trial.contested) > 0 && !slices.ContainsFunc(wrong, isUncontested) {
			return doubting
		}
	}
	return asWhole
}

// outlineOf returns the function that divides a text of a format into entries. That returns nil if it cannot.
func outlineOf(format string) (outline func(context.Context, string) *entry, hasKeys bool) {
	switch format {
	case "yaml":
		return outlineYAML, true
	case "json":
		return outlineJSON, true
	case "properties":
		return outlineProperties, true
	case "toml":
		return outlineTOML, true
	}
	return nil, false
}

// merger makes one pass over the versions.
type merger struct {
	choices []Choice
	doubted keySet // a change of these keys is a conflict even if only one side has made it

	isByLine  bool
	conflicts []Conflict
	contested []string // the keys of the conflicts that are about more than comments
}

// decide records a conflict, and returns its choice.
func (m *merger) decide(c Conflict) Choice {
	m.conflicts = append(m.conflicts, c)
	if n := len(m.conflicts) - 1; n < len(m.choices) {
		return m.choices[n]
	}
	return Mine
}

// choose is [merger.decide] for a conflict whose texts are those of the result.
func (m *merger) choose(c Conflict) string {
	return map[Choice]string{Mine: c.Mine, Theirs: c.Theirs, Both: c.Both}[m.decide(c)]
}

// oneSided returns the result of a merge unless the sides have made different changes.
func oneSided[T comparable](base, mine, theirs T) (result T, ok bool) {
	return changed(base, mine, theirs), mine == base || theirs == base || mine == theirs
}

// changed returns the value of the side that has changed it; theirs if both have.
func changed[T comparable](base, mine, theirs T) T {
	if theirs == base {
		return mine
	}
	return theirs
}
