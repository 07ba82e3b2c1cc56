package hint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/text/hint"
	"rollcall/naming"
)

func TestQuote_GivesTheShellOneUnchangedWord(t *testing.T) {
	t.Parallel()
	for word, want := range map[string]string{
		"orders": "orders", "10.0.0.7:8080": "10.0.0.7:8080", "a b": "'a b'", "O'Neil": `'O'\''Neil'`, "": "''",
		"/var/lib/rollcall": "/var/lib/rollcall", "~/data": "'~/data'",
	} {
		require.Equal(t, want, hint.Quote(word))
	}
}

// The reader's context may select another namespace.
func TestService_NamesTheDefaultNamespace(t *testing.T) {
	t.Parallel()
	k := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "orders"}
	require.Equal(t, "rollcall instance undrain orders -n public 127.0.0.1:80", hint.Service("instance undrain", k, "127.0.0.1:80"))
}
