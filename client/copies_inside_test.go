package client

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/namingform"
	"rollcall/naming"
)

func TestDecode_OwnInstanceComesBeforeItsCopy(t *testing.T) {
	t.Parallel()
	const own, copied = `{"ip":"a","port":1,"instanceId":"own"}`, `{"ip":"a","port":1,"instanceId":"own#copy"}`
	for _, hosts := range []string{own + "," + copied, copied + "," + own, copied + "," + own + "," + copied} {
		s, err := decodeService([]byte(`{"hosts":[` + hosts + `]}`))
		require.NoError(t, err)
		require.Len(t, s.Instances, 1)
		require.Equal(t, "own", s.Instances[0].ID, hosts)
	}
}

// Nacos shows the copies of two links as one instance only if their metadata has the same order.
func TestRegister_CopyHasSortedMetadataWithoutStartMarker(t *testing.T) {
	t.Parallel()
	own := naming.NewInstance("10.0.0.1", 80)
	copied := own
	copied.ID, copied.Metadata = "a#copy", map[string]string{"c": "", "a": "", "b": ""}
	s := &grpcSession{abilities: map[string]bool{naming.MetaStart: true}}
	sent := s.withStart([]naming.Instance{own, copied})
	require.Contains(t, sent[0].Metadata, naming.MetaStart)
	text, err := json.Marshal(namingform.Listed(sent[1]))
	require.NoError(t, err)
	require.Contains(t, string(text), `"metadata":{"a":"","b":"","c":""}`)
}
