package syntax

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck_TOMLAboveTheCost_IsAWarning(t *testing.T) {
	fault := Check("toml", "a = ["+strings.Repeat("1,", MaxCost)+"]")
	require.ErrorContains(t, fault, "too many values")
	require.True(t, fault.Warning)
}
