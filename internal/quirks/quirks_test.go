package quirks_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/quirks"
	"rollcall/naming"
)

func TestDubboApplications_AcceptsOnlyListsOfNames(t *testing.T) {
	names, ok := quirks.DubboApplications("stock,Shop-2_a.b:c")
	require.True(t, ok)
	require.Equal(t, []string{"stock", "Shop-2_a.b:c"}, names)
	for _, content := range []string{"", "a,", "a,,b", "a b", "a=b", "a\n", "aäb", `{"a":1}`} {
		_, ok := quirks.DubboApplications(content)
		require.False(t, ok, "%q", content)
	}
}

func TestSameDubboDefinition_IgnoresOnlyTheProcess(t *testing.T) {
	k := naming.ServiceKey{Name: "com.acme.Api:1::provider:stock"}
	const first = `{"parameters":{"pid":"1","side":"provider"}}`
	require.True(t, quirks.SameDubboDefinition(k, first, `{"parameters":{"pid":"22","side":"provider"}}`))
	require.False(t, quirks.SameDubboDefinition(k, first, `{"parameters":{"pid":"1","side":"consumer"}}`))
	require.False(t, quirks.SameDubboDefinition(naming.ServiceKey{Name: "app.json"}, first, `{"parameters":{"pid":"22","side":"provider"}}`))
}
