package httpapi

import (
	"net/http"
	"net/url"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// keyA names the configuration a of the group g for all versions.
const keyA = "?dataId=a&group=g&groupName=g"

// ok sends a request that must succeed, with headers as names and values in turn.
func (n *node) ok(t *testing.T, request string, header ...string) response {
	t.Helper()
	h := make(http.Header)
	for i := 0; i < len(header); i += 2 {
		h.Set(header[i], header[i+1])
	}
	r := n.do(t, request, h, nil)
	require.Equal(t, http.StatusOK, r.status, "%s: %s", request, r.body)
	return r
}

func TestGray_BetaReachesOnlyItsAddresses(t *testing.T) {
	const read = "GET /nacos/v1/cs/configs" + keyA
	for path, beta := range map[string]string{
		"/nacos/v1/cs/configs":      "/nacos/v1/cs/configs" + keyA + "&beta=true",
		"/nacos/v2/cs/config":       "/nacos/v1/cs/configs" + keyA + "&beta=true",
		"/nacos/v3/admin/cs/config": "/nacos/v3/admin/cs/config/beta" + keyA,
		"/v3/console/cs/config":     "/v3/console/cs/config/beta" + keyA,
	} {
		n := start(t)
		n.ok(t, "POST "+path+keyA+"&content=main&type=html")
		n.ok(t, "POST "+path+keyA+"&content=other", "betaIps", "10.1.1.1")
		r := n.ok(t, read, "X-Forwarded-For", "10.1.1.1", "X-Real-IP", "10.1.1.1")
		require.Equal(t, "main", r.body)
		require.Empty(t, r.header.Get("isBeta"))

		n.ok(t, "POST "+path+keyA+"&content=mine&tag=ignored", "betaIps", "10.1.1.1,127.0.0.1")
		r = n.ok(t, read+"&tag=unknown")
		require.Equal(t, []string{"mine", "true", "html"}, []string{r.body, r.header.Get("isBeta"), r.header.Get("Config-Type")})
		require.Contains(t, n.ok(t, "GET /nacos/v2/cs/config"+keyA).body, `"data":"mine"`)
		require.Regexp(t, `"content":"mine".*"beta":true`, n.ok(t, "GET /nacos/v3/client/cs/config"+keyA).body)
		require.Regexp(t, `"content":"mine".*10\.1\.1\.1,127\.0\.0\.1`, n.ok(t, "GET "+beta).body)
		for _, unmatched := range []string{read + "&show=all", read + "&search=blur&pageNo=1&pageSize=1", "GET /nacos/v3/admin/cs/config" + keyA} {
			require.Contains(t, n.ok(t, unmatched).body, `"content":"main"`)
		}

		require.Contains(t, n.ok(t, "DELETE "+beta).body, `"data":true`)
		require.Equal(t, "main", n.ok(t, read).body)
		require.Contains(t, n.ok(t, "DELETE /nacos/v3/admin/cs/config/beta"+keyA).body, `"data":true`, "a stop can be repeated")
	}
}

func TestGray_TagAsParameterIsStrict(t *testing.T) {
	const v1 = " /nacos/v1/cs/configs" + keyA
	n := start(t)
	n.ok(t, "POST"+v1+"&content=main&tag=+")
	for _, name := range []string{"blue", "tag_blue"} {
		n.ok(t, "POST"+v1+"&content=gray&tag=blue")
		for _, r := range []response{n.ok(t, "GET"+v1+"&tag=blue", "Vipserver-Tag", "red"), n.ok(t, "GET"+v1, "Vipserver-Tag", "blue")} {
			require.Equal(t, []string{"gray", "blue"}, []string{r.body, r.header.Get("tag")})
		}
		require.Equal(t, "main", n.ok(t, "GET"+v1, "Vipserver-Tag", "red").body)
		require.Equal(t, http.StatusNotFound, n.do(t, "GET"+v1+"&tag=red", nil, nil).status)

		n.ok(t, "DELETE"+v1+"&tag=red")
		n.ok(t, "DELETE"+v1+"&tag="+name)
		require.Equal(t, "main", n.ok(t, "GET"+v1, "Vipserver-Tag", "blue").body)
	}
}

func TestGray_Refusals(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	for i := range 10 {
		n.ok(t, "POST /nacos/v1/cs/configs"+keyA+"&content=2&tag=t"+strconv.Itoa(i))
	}
	for _, c := range []struct{ field, value, sentence, code string }{
		{"tag", "a b", "invalid tag : a b", "20002"},
		{"tag", "12345678901234567", "too long tag, over 16", "20002"},
		{"tag", "eleventh", "gray config version is over max count :10", "20010"},
		{"betaIps", "127.0.0.1", "gray config version is over max count :10", "20010"},
		{"grayName", "mine", "betaIps", "20002"},
	} {
		for path, want := range map[string]string{"v1/cs/configs": "caused: ", "v3/admin/cs/config": `"code":` + c.code} {
			r := n.do(t, "POST /nacos/"+path+keyA, nil, url.Values{"content": {"3"}, c.field: {c.value}})
			require.Equal(t, http.StatusBadRequest, r.status, c)
			require.Contains(t, r.body, c.sentence)
			require.Contains(t, r.body, want)
		}
	}
	require.Equal(t, "1", n.ok(t, "GET /nacos/v1/cs/configs"+keyA).body)
}

func TestGray_BetaForAPattern_GetsAWarning(t *testing.T) {
	n := start(t)
	const publish = "POST /nacos/v1/cs/configs" + keyA + "&content=beta"
	require.Empty(t, n.ok(t, publish, "betaIps", "127.0.0.1, 127.1.0.0/16,").header.Get("Rollcall-Warning"))
	require.Contains(t, n.ok(t, publish, "betaIps", "127.0.0.1,127.0.0.*").header.Get("Rollcall-Warning"), `"127.0.0.*"`)
}
