package adminapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

func TestExport_NamesEmptyAttributes(t *testing.T) {
	n := withFiles(start(t))
	require.Equal(t, 200, n.importFiles(t, "", nil, "G/a", "1").status)
	zip := n.do(t, "GET /rollcall/v1/configs/export", nil, nil).body
	b, err := bundle.ReadZip(strings.NewReader(zip), int64(len(zip)), bundle.Options{})
	require.NoError(t, err)
	empty := new("")
	want := bundle.Attributes{Type: new("text"), App: empty, Description: empty, Tags: empty, Use: empty, Effect: empty, Schema: empty}
	require.Equal(t, want, b.Files[0].Attributes)
}

func TestExport_TakesTheFiltersOfTheList(t *testing.T) {
	n := withFiles(start(t))
	const metadata = "metadata:\n- {group: G, dataId: Orders, appName: shop, type: json}\n- {group: G, dataId: mail, configTags: 'a,b'}\n"
	require.Equal(t, 200, n.importFiles(t, "", nil, ".metadata.yml", metadata, "G/Orders", "1", "G/mail", "2").status)
	for _, dataID := range []string{"mail", "only-gray"} {
		r := n.send(t, "PUT /rollcall/v1/config/release?group=G&dataId="+dataID, nil, "application/json", `{"content":"3","rule":{"tag":"eu"}}`)
		require.Equal(t, 200, r.status, r.body)
	}
	for query, want := range map[string]string{
		"q=ord": "G/Orders=1", "app=shop": "G/Orders=1", "type=json": "G/Orders=1", "tag=b": "G/mail=2", "gray=true": "G/mail=2",
	} {
		require.Equal(t, []string{want}, n.exportedFiles(t, query, nil), query)
	}
	for query, status := range map[string]int{"q=ord&tag=b": 404, "type=none": 400, "configs=G/mail&q=ord": 400} {
		require.Equal(t, status, n.do(t, "GET /rollcall/v1/configs/export?"+query, nil, nil).status, query)
	}
}
