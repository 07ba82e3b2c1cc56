package appconfig

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHasEdits_NeedsEachEditAtItsPlace(t *testing.T) {
	const start = "a:\n  on: false\nb:\n  on: false\nkey: old"
	for _, c := range []struct {
		other, content string
		want           bool
	}{
		{start, "anything", true},
		{"a:\n  on: false\nb:\n  on: false\nkey: new", "a:\n  on: true\nb:\n  on: false\nkey: new\nmore: 1", true},
		{"a:\n  on: false\nb:\n  on: false\nkey: new", "a:\n  on: false\nb:\n  on: false\nkey: newer", false},
		{"a:\n  on: true\nb:\n  on: false\nkey: old", "a:\n  on: false\nb:\n  on: true\nkey: old", false},
		{"a:\n  on: false\nb:\n  on: false", "a:\n  on: true\nb:\n  on: false", true},
		{"a:\n  on: false\nb:\n  on: false", "a:\n  on: false\nb:\n  on: false\nkey: other", false},
	} {
		require.Equal(t, c.want, hasEdits(c.content, start, c.other), "%+v", c)
	}
}
