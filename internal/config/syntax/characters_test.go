package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck_NamesTheWholeCharacter(t *testing.T) {
	for text, want := range map[string]string{"a =\u00a0'x'": "U+00A0", "a = “x”": "U+201C '“'", "名 = 1": "U+540D '名'", "a = é": "U+00E9"} {
		require.Contains(t, checkTOML(text).Message, want)
	}
	require.Contains(t, checkJSON(`{"a":"\名"}`).Message, "U+540D '名'")
}
