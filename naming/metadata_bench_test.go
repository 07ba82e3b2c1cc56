package naming_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/workload"
	"rollcall/naming"
)

func BenchmarkMetadata_OfDubbo(b *testing.B) {
	var first, second naming.Metadata
	require.NoError(b, json.Unmarshal([]byte(workload.Dubbo("orders", 1)), &first))
	require.NoError(b, json.Unmarshal([]byte(workload.Dubbo("orders", 2)), &second))
	shared := second.Sharing(first)
	entries := shared.Map()
	for _, op := range []struct {
		name string
		run  func()
	}{
		{"pack", func() { naming.MetadataOf(entries) }},
		{"share", func() { second.Sharing(shared) }},
		{"iterate", func() { shared.Size() }},
		{"miss", func() { shared.Get(naming.MetaStart) }},
	} {
		b.Run(op.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				op.run()
			}
		})
	}
}
