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
