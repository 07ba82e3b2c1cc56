package printable_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/text/printable"
)

func TestText_EscapesOnlyWhatControls(t *testing.T) {
	require.Equal(t, `a\n\t\r\u001b[2J\u009b\u007f\u202e\u2028\xff`, printable.Text("a\n\t\r\x1b[2J\u009b\x7f\u202e\u2028\xff"))
	require.Equal(t, `张三 ü C:\x "q"`, printable.Text(`张三 ü C:\x "q"`))
}

func TestWriter_JSONKeepsItsMeaning(t *testing.T) {
	const text = "a\n\x1b\\\u009b\x7f\u202e"
	var out bytes.Buffer
	slog.New(slog.NewJSONHandler(printable.Writer(&out), nil)).Info(text)
	require.Regexp(t, `^[ -~]+\n$`, out.String())
	var line struct{ Msg string }
	require.NoError(t, json.Unmarshal(out.Bytes(), &line))
	require.Equal(t, text, line.Msg)
}

func TestClip_KeepsTheLimitAndWholeCharacters(t *testing.T) {
	t.Parallel()
	require.Equal(t, "12345678", printable.Clip("12345678", 8))
	require.Equal(t, "12345...", printable.Clip("123456789", 8))
	require.Equal(t, "订...", printable.Clip("订单服务", 8))
}
