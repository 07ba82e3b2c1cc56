package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfigMetadata_ChangesOnlyWhatItNames(t *testing.T) {
	const config, put = " /nacos/v3/admin/cs/config" + keyA, "PUT /nacos/v3/admin/cs/config/metadata" + keyA
	n := start(t)
	require.Equal(t, http.StatusNotFound, n.do(t, put+"&desc=d", nil, nil).status)

	n.ok(t, "POST"+config+"&content=main&type=html&appName=shop&desc=first&configTags=x")
	require.Contains(t, n.ok(t, put+"&desc=second").body, `"data":true`)
	require.Regexp(t, `"type":"html","appName":"shop".*"desc":"second","configTags":"x","content":"main"`, n.ok(t, "GET"+config).body)
	n.ok(t, put+"&configTags=")
	require.Regexp(t, `"desc":"second".*"configTags":null`, n.ok(t, "GET"+config).body)
	require.Equal(t, http.StatusBadRequest, n.do(t, put+"&desc="+strings.Repeat("d", 129), nil, nil).status)
}
