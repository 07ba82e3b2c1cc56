package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzKnownOf(f *testing.F) {
	f.Add("a.yaml\x02G\x02\x02shop")
	f.Add("\x02\x02\x02\x02\x02")
	f.Fuzz(func(t *testing.T, line string) {
		if k, err := knownOf(line); err == nil {
			require.True(t, strings.HasPrefix(line, k.Key.Name+listenField+k.Key.Group+listenField+k.MD5))
		}
	})
}
