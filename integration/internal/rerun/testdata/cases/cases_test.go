// Package cases has tests that fail on purpose.
package cases

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration/internal/rerun"
)

// ranBefore reports whether the test has run with the same directory CASES_STATE.
func ranBefore(t *testing.T) bool {
	return os.Mkdir(filepath.Join(os.Getenv("CASES_STATE"), filepath.Base(t.Name())), 0o700) != nil
}

func TestWrongOnce(t *testing.T) { require.True(t, ranBefore(t)) }

func TestLateOnce(t *testing.T) {
	t.Run("a (b|c).md", func(t *testing.T) { require.True(rerun.Allowed(t), ranBefore(t)) })
}

func TestLateTwice(t *testing.T) { require.Fail(rerun.Allowed(t), "late") }

func TestLateThenSkipped(t *testing.T) {
	require.True(rerun.Allowed(t), ranBefore(t))
	t.SkipNow()
}

func TestLateAndWrongOnce(t *testing.T) {
	again := ranBefore(t)
	t.Cleanup(func() { require.True(t, again) })
	require.True(rerun.Allowed(t), again)
}

func TestFourLate(t *testing.T) {
	for _, name := range []string{"a", "b", "c", "d"} {
		t.Run(name, func(t *testing.T) { require.True(rerun.Allowed(t), ranBefore(t)) })
	}
}
