package adminapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/bundle"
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
