package quirks_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/quirks"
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

func TestWrittenByDubbo_KnowsMappingsMetadataAndDefinitions(t *testing.T) {
	t.Parallel()
	for k, want := range map[naming.ServiceKey]bool{
		{Group: "mapping", Name: "shop.Orders"}:                   true,
		{Group: "0123456789abcdef0123456789abcdef", Name: "shop"}: true,
		{Group: "dubbo", Name: "shop.Orders:::consumer:web"}:      true,
		{Group: "dubbo", Name: "shop.Orders::.condition-router"}:  false,
		{Group: "dubbo", Name: "dubbo.properties"}:                false,
		{Group: "cafe", Name: "shop"}:                             false,
	} {
		require.Equal(t, want, quirks.WrittenByDubbo(k), k)
	}
}

func TestSameDubboDefinition_IgnoresOnlyTheProcess(t *testing.T) {
	k := naming.ServiceKey{Name: "com.acme.Api:1::provider:stock"}
	const first = `{"parameters":{"pid":"1","side":"provider"}}`
	require.True(t, quirks.SameDubboDefinition(k, first, `{"parameters":{"pid":"22","side":"provider"}}`))
	require.False(t, quirks.SameDubboDefinition(k, first, `{"parameters":{"pid":"1","side":"consumer"}}`))
	require.False(t, quirks.SameDubboDefinition(naming.ServiceKey{Name: "app.json"}, first, `{"parameters":{"pid":"22","side":"provider"}}`))
}
