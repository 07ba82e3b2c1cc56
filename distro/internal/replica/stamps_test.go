package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

func roundTrip(t *testing.T, d datum) datum {
	t.Helper()
	w := writer(datumSize)
	w.datum(&d, 0)
	r, read := reader(w.b), datum{instance: new(naming.Instance)}
	r.datum(&read, 0)
	require.NoError(t, r.err)
	require.Empty(t, r.b)
	return read
}

func TestCodec_AStatementArrivesWhole(t *testing.T) {
	const at = naming.Stamp(simStart << 16)
	for kind := range lifecycle.Probe + 1 {
		s := lifecycle.Statement{
			Kind: kind, Adopted: kind == lifecycle.Heartbeat, Time: at, Heard: at + 9, Since: at - 1, Ends: at - 1<<30,
			ReturnBy: at + 1<<20, Life: naming.Life{Born: at - 5, Restarted: at},
		}
		read := roundTrip(t, datum{instance: host(1), seq: 1, Statement: s, claims: []uint64{hashText(0, "c")}})
		require.Equal(t, s, read.Statement)
		require.False(t, read.legacy)
	}
}

func TestCodec_ALegacyEntryGetsItsStampsFromItsTime(t *testing.T) {
	const at = naming.Stamp(simStart << 16)
	for _, claims := range [][]uint64{nil, {hashText(0, "c")}} {
		read := roundTrip(t, datum{
			instance: keyOnly(host(1)), seq: 1, legacy: true, tombstone: true, cause: consistency.CauseClient, claims: claims,
			Statement: lifecycle.Statement{Kind: lifecycle.Heartbeat, Heard: at},
		})
		want := lifecycle.Statement{
			Kind: lifecycle.Heartbeat, Time: at, Heard: at, Since: at, Ends: at, Life: naming.Life{Born: at, Left: at},
		}
		require.Equal(t, want, read.Statement)
		require.True(t, read.legacy)
	}
}
