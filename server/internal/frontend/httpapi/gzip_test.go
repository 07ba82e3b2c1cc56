package httpapi

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestList_LargeOnesAreCompressedOnRequest(t *testing.T) {
	n, refTime := start(t), regexp.MustCompile(`"lastRefTime":\d+`)
	var hosts []*naming.Registration
	for k := range 50 {
		hosts = append(hosts, host(fmt.Sprint("10.0.0.", k)))
	}
	n.set(t, hosts...)
	for _, version := range []string{"v1", "v2"} {
		agent := javaClient
		list := func(accept string) response {
			header := http.Header{"Accept-Encoding": {accept}, "User-Agent": {agent}}
			return n.do(t, "GET /nacos/"+version+"/ns/instance/list?serviceName=s&groupName=g", header, nil)
		}
		zipped := list("br, gzip")
		require.Equal(t, "gzip", zipped.header.Get("Content-Encoding"))
		r, err := gzip.NewReader(strings.NewReader(zipped.body))
		require.NoError(t, err)
		text, err := io.ReadAll(r)
		require.NoError(t, err)
		for _, accept := range []string{"identity", "gzip;q=0", "gzip,deflate,sdch"} {
			require.Equal(t, refTime.ReplaceAllString(string(text), ""), refTime.ReplaceAllString(list(accept).body, ""), accept)
		}
		agent = "Unknown-Client:v1.0"
		require.Empty(t, list("gzip").header.Get("Content-Encoding"))
	}
}
