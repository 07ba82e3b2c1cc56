package confirm

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func unpadded(json string) string {
	var packed bytes.Buffer
	pack(&packed, []byte(json), gzip.BestSpeed)
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

func TestEncode_ManySimilarClients_FitIntoARequestAndDecode(t *testing.T) {
	for clients, row := range map[int]string{100_000: "", 1000: strings.Repeat("x", 8000)} {
		text, err := Encode(Roster[string]{Forgotten: slices.Repeat([]Receipt[string]{{Row: &row}}, clients)})
		require.NoError(t, err)
		require.Less(t, len(text), 2<<20)
		var state Roster[string]
		require.NoError(t, Decode(text, &state))
		require.Len(t, state.Forgotten, clients)
	}
}

func TestDecode_ShortTextWithLargeState_IsRefused(t *testing.T) {
	for _, list := range []string{strings.Repeat("{},", 20_000), strings.Repeat(" ", 2*freeState)} {
		require.Error(t, Decode(unpadded(`{"Forgotten":[`+list+`{}]}`), new(Roster[string])))
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(`{"Forgotten":[{"Node":"a","Row":"b"}],"Most":{"1":2}}`)
	f.Add(unpadded(`{"Lost":[{}]}`))
	f.Fuzz(func(t *testing.T, text string) {
		var state, again Roster[string]
		if Decode(text, &state) != nil && Decode(unpadded(text), &state) != nil {
			return
		}
		text, err := Encode(state)
		require.NoError(t, err)
		require.NoError(t, Decode(text, &again))
		require.Equal(t, state, again)
	})
}
