package wire_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

func TestUnmarshalRequest_RefusesWhatIsNotUnicode(t *testing.T) {
	for _, content := range []string{"\xfc", `\ud800`, `\udc00x`, `\ud800\ud800`, `\\\ud800`} {
		var q wire.ConfigPublishRequest
		err := wire.UnmarshalRequest([]byte(`{"dataId":"a","content":"`+content+`"}`), &q)
		require.EqualError(t, err, "the field 'content' is not valid UTF-8", content)
	}
	for content, want := range map[string]string{`\ud83d\ude00`: "😀", `\\ud800`: `\ud800`, `\ud7ff`: "\ud7ff", `\ufffd`: "\ufffd"} {
		var q wire.ConfigPublishRequest
		require.NoError(t, wire.UnmarshalRequest([]byte(`{"content":"`+content+`"}`), &q))
		require.Equal(t, want, string(*q.Content))
	}
}
