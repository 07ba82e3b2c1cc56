//go:build ignore

// Package gorules has the rules for gocritic's ruleguard, which lint.sh applies to new lines.
// The linter's cache does not cover this file: run `golangci-lint cache clean` after a change.
package gorules

import "github.com/quasilyte/go-ruleguard/dsl"

// packedAssignment allows a swap, the results of one call, and the header of a loop, which cannot be split.
func packedAssignment(m dsl.Matcher) {
	const advice = "packed assignment: write one statement for each value"

	m.Match(`$a, $b = $x, $y`).
		Where(!m["$$"].Node.Parent().Is("ForStmt") && (m["a"].Text != m["y"].Text || m["b"].Text != m["x"].Text)).
		Report(advice)
	m.Match(`$*_ = $_, $_, $_, $*_`, `$*_ := $_, $_, $*_`).
		Where(!m["$$"].Node.Parent().Is("ForStmt")).
		Report(advice)
	m.Match(`var $*_ = $_, $_, $*_`, `var $*_ $_ = $_, $_, $*_`).
		Report(advice)
}

// mixedCondition reports the operand after ||, which is on the later line if the condition has several.
func mixedCondition(m dsl.Matcher) {
	m.Match(`$_ || $operand && $_`, `$_ && $_ || $operand`).
		At(m["operand"]).
		Report("&& and || are mixed: name the parts, or add parentheses")
}

// secondDecision reports a function with a Tx that writes past it. The leader would not check the reads of the first
// decision, and the write could run twice.
func secondDecision(m dsl.Matcher) {
	m.Match(
		`func($*params) $*_ { $*body }`,
		`func $_($*params) $*_ { $*body }`,
		`func ($_ $_) $_($*params) $*_ { $*body }`,
	).
		Where(m["params"].Text.Matches(`\btx \*consistency\.Tx`) && !m.File().Name.Matches(`_test\.go$`) &&
			m["body"].Text.Matches(`\.(Decide|Direct|Current|(router|records)\.UntilUnchanged)\(|\bq\.decide\(`)).
		Report("this function has a Tx: write through it")
}

// matchedSentence refuses product code that cuts, edits or matches the text of an error or of an answer. The text of a
// library or of Nacos needs a nolint comment that names its source.
func matchedSentence(m dsl.Matcher) {
	const (
		advice   = "programs read codes: use errors.Is, a typed cause or a message code"
		searches = `^(Cut|Contains|Count|Equal|Has|Index|LastIndex|Replace|Trim($|Left|Right|Prefix|Suffix)|Split|Fields)`
	)
	isProduct := func() bool {
		return !m.File().Name.Matches(`_test\.go$`) && !m.File().PkgPath.Matches(`^rollcall/integration|test$`)
	}
	isError := func(v dsl.Var) bool { return v.Type.Implements("error") && isProduct() }

	m.Match(`strings.$f($*_, $err.Error(), $*_)`).
		Where(isError(m["err"]) && m["f"].Text.Matches(searches)).
		Report(advice)
	m.Match(`$re.$f($*_, $err.Error(), $*_)`).
		Where(isError(m["err"]) && m["f"].Text.Matches(`^(Match|Find|Replace)`)).
		Report(advice)
	m.Match(`$err.Error() == $_`, `$err.Error() != $_`, `$_ == $err.Error()`, `$_ != $err.Error()`,
		`switch $err.Error() { $*_ }`).
		Where(isError(m["err"])).
		Report(advice)
	m.Match(`$text := $err.Error(); $*rest`).
		Where(isError(m["err"]) && m["rest"].Contains(`strings.$_($text, $_, $*_)`)).
		Report(advice)
	// These fields also hold the input of a search, so only a literal with words counts.
	m.Match(`strings.$f($_.$field, $words, $*_)`, `$_.$field == $words`, `$_.$field != $words`).
		Where(isProduct() && m["field"].Text.Matches(`^(Text|Hint|Message|Remedy|Summary)$`) &&
			m["words"].Text.Matches(`^".*(\pL | \pL)`)).
		Report(advice)
}
