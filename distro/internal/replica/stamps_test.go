package replica

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

func encodeDatum(d datum) []byte {
	w := writer(datumSize)
	w.datum(&d, 0)
	return w.b
}

func decodeDatum(t *testing.T, b []byte) datum {
	t.Helper()
	r := reader(b)
	read := datum{instance: new(naming.Registration)}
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
		read := decodeDatum(t, encodeDatum(datum{instance: host(1), seq: 1, Statement: s}))
		require.Equal(t, s, read.Statement)
		require.False(t, read.legacy)
	}
}

// A node of 0.7.0 has written such entries to its file while a peer ran 0.6.0.
func TestCodec_AHashAfterAStatementIsSkipped(t *testing.T) {
	const at = naming.Stamp(simStart << 16)
	s := lifecycle.Statement{Time: at, Heard: at, Since: at}
	b := encodeDatum(datum{instance: host(1), seq: 1, Statement: s})
	b[len(b)-statementNumbers-1]++ // the length of the list, whose numbers take one byte each
	b = binary.AppendUvarint(b, hashText(0, "c"))
	require.Equal(t, s, decodeDatum(t, b).Statement)
}

// legacyTombstone returns the deregistration of an HTTP client as release 0.6.0 has stored it.
func legacyTombstone(at naming.Stamp, hashes []uint64) []byte {
	const tombstone, http, plain, hasList = 1 << 0, 1 << 1, 1 << 5, 1 << 9
	flags := uint64(tombstone | http | plain)
	if hashes != nil {
		flags |= hasList
	}
	numbers := []uint64{flags, 1, zigzag(uint64(at)), uint64(consistency.CauseClient)}
	numbers = append(numbers, 1, 1, 1, 1, 1, 1, 8080) // six empty texts and the port
	if hashes != nil {
		numbers = append(numbers, uint64(len(hashes)))
	}
	var b []byte
	for _, n := range append(numbers, hashes...) {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func TestCodec_ALegacyEntryGetsItsStampsFromItsTime(t *testing.T) {
	const at = naming.Stamp(simStart << 16)
	want := lifecycle.Statement{
		Kind: lifecycle.Heartbeat, Time: at, Heard: at, Since: at, Ends: at, Life: naming.Life{Born: at, Left: at},
	}
	for _, hashes := range []int{0, 1, statementNumbers} {
		var list []uint64
		for range hashes {
			list = append(list, hashText(0, "c"))
		}
		read := decodeDatum(t, legacyTombstone(at, list))
		require.Equal(t, want, read.Statement)
		require.True(t, read.legacy)
		require.Equal(t, want, decodeDatum(t, encodeDatum(read)).Statement, "as a peer gets it")
	}
}

func TestCodec_AMessageHasTheFlagThatRelease070Needs(t *testing.T) {
	const flagsAt = 1 + 10 // after the version, and ten numbers of one byte
	require.EqualValues(t, 1<<3, new(Message).encode()[flagsAt])
}
