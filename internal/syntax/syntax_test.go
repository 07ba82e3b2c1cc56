package syntax

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck_EachFormat_TellsValidFromBroken(t *testing.T) {
	for format, texts := range map[string][2]string{
		"yaml":       {"a: [${x}, @y@]\n", "a: 1\n b: 2\n"},
		"json":       {`{"a": ${x}}`, "{\n\"a\": 1,}"},
		"toml":       {"a = @x@", "a = 1\nb = "},
		"xml":        {"<a>${x}</a>", "<a>\n</b>"},
		"properties": {`a=C:\temp`, "a=1\nb=\\u12"},
	} {
		require.Nil(t, Check(format, texts[0]), format)
		require.ErrorContains(t, Check(format, texts[1]), format+", line 2, column ")
	}
}
