package appconfig

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
)

func TestOutlines_ReadsTheLargestHead_AndRefusesABomb(t *testing.T) {
	t.Parallel()
	key := make([]byte, datakey.Size)
	ring, err := newKeyring(key, 0)
	require.NoError(t, err)
	read := func(h *head) (outline, error) {
		return outlines(key, nil)(consistency.Record{Value: ring.seal(consistency.RecordKey{}, h.pack()).Value})
	}
	h := &head{Live: gray.Set{{Sum: gray.Sum{1}, Rule: Rule{Addresses: strings.Repeat("<", MaxAddresses)}}}}
	for n := range int64(20_000) {
		h.Former = append(h.Former, former{Number: n, Size: 1000, EndedMs: 1 << 40})
	}
	o, err := read(h)
	require.NoError(t, err)
	require.Equal(t, gray.Sum{1}, o.Live[0].MD5)

	_, err = read(&head{Live: gray.Set{{Rule: Rule{Addresses: strings.Repeat("a", 2<<20)}}}})
	require.ErrorContains(t, err, "the backup is damaged")
}
