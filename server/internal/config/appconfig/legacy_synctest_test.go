package appconfig

import (
	"encoding/binary"
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/config/contents"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// storeLegacy writes the record that release 0.2.0 has after some changes by anna. An empty content is a removal.
func (s *Store) storeLegacy(t *testing.T, k naming.ServiceKey, changes ...string) {
	t.Helper()
	var value legacyValue
	created := time.Now().UnixMilli() - int64(len(changes))
	for n, content := range changes {
		if value.Content != "" {
			value.History = append([]Config{value.Config}, value.History[:min(len(value.History), 4)]...)
		}
		value.Config = Config{Content: content, Type: "text", User: "anna", CreatedMs: created, ModifiedMs: created + int64(n)}
	}
	var checksum gray.Sum
	if value.Content != "" {
		checksum = gray.SumOf(value.Content)
	}
	text, err := json.Marshal(value)
	require.NoError(t, err)
	c, err := s.legacyCipher()
	require.NoError(t, err)
	key := recordKey(k)
	sealed := c.Seal(nil, nil, binary.BigEndian.AppendUint64(checksum[:], uint64(value.ModifiedMs)), []byte(key.Name))
	sealed = c.Seal(sealed, nil, contents.Compress(text), []byte(key.Name))
	require.NoError(t, s.records.Direct().Update(t.Context(), consistency.Update{RecordKey: key, Value: sealed}))
}
