package push

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUsage_KeepsTheListsSinceTheReportedOne(t *testing.T) {
	t.Parallel()
	u := new(usage)
	u.acknowledged(&content{changedMs: 10})
	_, known := u.contents()
	require.False(t, known, "no report yet")

	u.listMs = 25
	for ms := int64(20); ms <= 30; ms += 10 {
		u.acknowledged(&content{changedMs: ms})
	}
	all, known := u.contents()
	require.True(t, known)
	require.Equal(t, []*content{{changedMs: 20}, {changedMs: 30}}, all)

	for n := range int64(window) {
		u.acknowledged(&content{changedMs: 40 + n})
	}
	_, known = u.contents()
	require.False(t, known, "the reported list is forgotten")
	require.Len(t, u.lists, window)
}

func TestEvidence_KeepsAReportedListWhoseAcknowledgementWasLost(t *testing.T) {
	t.Parallel()
	var e evidence
	first, lost, last := &content{changedMs: 10}, &content{changedMs: 20}, &content{changedMs: 30}
	e.acknowledged(first, 0, true)
	e.sent(lost)
	e.ensureUsage().listMs = lost.ms()
	e.sent(last)
	e.acknowledged(last, 0, true)
	held, known := e.held(true)
	require.True(t, known)
	require.Contains(t, held, lost)
	require.NotContains(t, held, first)
}

// A report can overtake the acknowledgement of its list, so that the node has only an earlier list.
func TestUsage_EarlierListIsNoEvidenceOfWhatTheProgramHas(t *testing.T) {
	undrained := &content{changedMs: 1}
	drained := &content{changedMs: 2}
	u := &usage{program: new(program)}

	u.program.follow(drained.ms(), undrained)
	require.Nil(t, u.appliedExactly())

	u.program.follow(drained.ms(), drained)
	require.Same(t, drained, u.appliedExactly())
}
