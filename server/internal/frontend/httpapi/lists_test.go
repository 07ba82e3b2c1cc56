package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestListParameters_OfConfigurations_AreReadWhole(t *testing.T) {
	t.Parallel()
	n := start(t)
	const v1, v3 = "/nacos/v1/cs/configs", "/nacos/v3/admin/cs/config"
	search := func(query string) []listedConfig {
		return result[page[listedConfig]](t, n, v3+"/list?"+query).PageItems
	}
	n.ok(t, "POST "+v1+"?group=g&dataId=a&content=1&type=html&type=json&config_tags=x&config_tags=a")
	n.ok(t, "POST /nacos/v2/cs/config?group=g&dataId=b&content=1&type=json&ConfigTags=x&ConfigTags=b")
	n.ok(t, "POST "+v3+"?groupName=g&dataId=c&content=1")
	n.ok(t, "PUT "+v3+"/metadata?groupName=g&dataId=c&configTags=x&configTags=c")
	require.Equal(t, "a b c", dataIDs(search("configTags=a&configTags=b,c")))
	require.Equal(t, "a b", dataIDs(search("type=html&type=json")))
	require.Equal(t, "b", dataIDs(search("types=&types=json")))

	n.do(t, "POST "+v1+"?group=g&dataId=a&content=2", http.Header{"Betaips": {"127.0.0.2", "127.0.0.3"}}, nil)
	require.Contains(t, n.ok(t, "GET "+v1+"?group=g&dataId=a&beta=true").body, "127.0.0.2,127.0.0.3")

	all := search("")
	ids := "?ids=&ids=" + all[0].ID + "&ids=" + all[1].ID
	zip := n.ok(t, "GET "+v3+"/export"+ids).body
	require.Contains(t, zip, "g/b")
	require.NotContains(t, zip, "g/c")
	refused := n.do(t, "DELETE "+v3+"/batch"+ids, nil, url.Values{"ids": {strings.Repeat(",", 10_000)}})
	require.Contains(t, refused.body, "at most 10000")
	n.do(t, "DELETE "+v3+"/batch"+ids, nil, url.Values{"ids": {all[2].ID}})
	require.Empty(t, search(""))
}

func TestListParameters_OfNaming_AreReadWhole(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, cluster := range []string{"a&clusterName=other&port=1", "b&port=2", "c&port=3"} {
		n.ok(t, "POST /nacos/v2/ns/instance?serviceName=s&ip=127.0.0.1&metadata=k=1&metadata=l=2&clusterName="+cluster)
	}
	for _, request := range []string{
		"v1/ns/instance/list?clusters=a&clusters=b",
		"v2/ns/instance/list?clusterName=a&clusterName=b",
		"v3/client/ns/instance/list?clusterName=a&clusterName=b",
	} {
		body := n.ok(t, "GET /nacos/"+request+"&serviceName=s").body
		require.Equal(t, 2, strings.Count(body, `{"k":"1","l":"2"}`), "%s: %s", request, body)
	}
	n.ok(t, "PUT /nacos/v1/ns/operator/switches?entry=limitedUrlMap&value=/a:503&value=/b:429")
	require.Contains(t, n.ok(t, "GET /nacos/v1/ns/operator/switches").body, `"/b":429`)
}
