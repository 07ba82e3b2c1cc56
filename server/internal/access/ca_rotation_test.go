package access

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestRotateCA_Steps(t *testing.T) {
	t.Parallel()
	g := guarded(t)
	names := make(map[string]string) // of the keys, in the order of their creation
	for n, c := range []struct {
		step          api.CAStep
		want, refusal string // want begins with the CA that issues certificates
	}{
		{api.CASwitch, "a", "no rotation"},
		{api.CADrop, "a", "no rotation"},
		{api.CAAbort, "a", "no rotation"},
		{api.CAPrepare, "ab", ""},
		{api.CAPrepare, "ab", "in progress"},
		{api.CADrop, "ab", "still use the old CA"},
		{"other", "ab", "no step"},
		{api.CASwitch, "ba", ""},
		{api.CASwitch, "ba", ""},
		{api.CAAbort, "a", ""},
		{api.CAPrepare, "ac", ""},
		{api.CASwitch, "ca", ""},
		{api.CADrop, "c", ""},
		{api.CANow, "d", ""},
		{api.CAPrepare, "de", ""},
		{api.CANow, "f", ""},
	} {
		if err := g.RotateCA(t.Context(), c.step); c.refusal == "" {
			require.NoError(t, err, n)
		} else {
			require.ErrorContains(t, err, c.refusal, n)
		}
		// The maintenance of the signing keys leaves a rotation as it is.
		require.NoError(t, g.ReplaceKeys(t.Context(), g.router.Direct()))
		g.Reseal(t.Context())
		require.Len(t, g.keys(), 1)

		keys, err := guardOf(t, g.router, g.sealer).authorities(t.Context())
		require.NoError(t, err)
		var got []byte
		for _, k := range keys {
			if names[string(k.secret)] == "" {
				names[string(k.secret)] = string("abcdef"[len(names)])
			}
			got = append(got, names[string(k.secret)]...)
		}
		require.Equal(t, c.want, string(got), n)
	}
}
