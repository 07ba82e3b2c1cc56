package consistency_test

import (
	"testing"
	"testing/quick"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestVersion_CompareIsATotalOrder(t *testing.T) {
	version := func(time uint8, node bool) consistency.Version {
		v := consistency.Version{Time: uint64(time % 4), Node: "a"}
		if node {
			v.Node = "b"
		}
		return v
	}
	require.NoError(t, quick.Check(func(t1, t2, t3 uint8, n1, n2, n3 bool) bool {
		a, b, c := version(t1, n1), version(t2, n2), version(t3, n3)
		if (a.Compare(b) == 0) != (a == b) || sign(a.Compare(b)) != -sign(b.Compare(a)) {
			return false
		}
		return a.Compare(b) > 0 || b.Compare(c) > 0 || a.Compare(c) <= 0
	}, quickConfig(t)))
	require.Positive(t, consistency.Version{Time: 2, Node: "a"}.Compare(consistency.Version{Time: 1, Node: "b"}), "time comes first")
	require.Positive(t, consistency.Version{Time: 1, Node: "b"}.Compare(consistency.Version{Time: 1, Node: "a"}))
}
