package server_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBadInput_HTTP_ContentCountsWithoutItsEscapes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	n := startBadNode(t)
	content := strings.Repeat("中", 2<<20/3)
	a := n.form(t, "POST", "/nacos/v1/cs/configs", "", badConfig+"&content="+url.QueryEscape(content))
	require.Equal(t, 200, a.status, a.body)
	require.Len(t, n.form(t, "GET", "/nacos/v1/cs/configs", badConfig, "").body, len(content))

	a = n.form(t, "POST", "/nacos/v1/cs/configs", "", badConfig+"&content="+url.QueryEscape(content+"中"))
	require.Equal(t, 413, a.status, a.body)
	require.Contains(t, a.body, "content")
}
