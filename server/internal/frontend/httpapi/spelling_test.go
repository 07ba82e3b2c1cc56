package httpapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestAddress_EverySpellingNamesTheInstance(t *testing.T) {
	n := start(t)
	for registered, other := range map[string]string{
		"[::1]": "0:0::1", "::1": "[::1]", "FE80::A%lo": "[fe80::a%lo]", "LocalHost.": "localhost", "localhost": "LOCALHOST.",
	} {
		for _, ip := range []string{registered, other} {
			at := "?serviceName=g@@s&port=80&ip=" + url.QueryEscape(ip)
			beat := url.Values{"beat": {`{"ip":"` + ip + `","port":80}`}}
			require.Equal(t, "ok", n.do(t, "POST /nacos/v1/ns/instance?serviceName=g@@s&port=+80+&ip="+url.QueryEscape(registered), nil, nil).body)
			require.Equal(t, "ok", n.do(t, "PUT /nacos/v1/ns/instance"+at+"&weight=3", nil, nil).body, ip)
			require.Contains(t, n.do(t, "PUT /nacos/v1/ns/instance/beat"+at, nil, nil).body, "10200", ip)
			require.Contains(t, n.do(t, "PUT /nacos/v1/ns/instance/beat?serviceName=g@@s", nil, beat).body, "10200", ip)
			require.Contains(t, n.do(t, "GET /nacos/v2/ns/instance"+at, nil, nil).body, `"ip":"`+registered+`"`)
			require.Contains(t, n.do(t, "DELETE /nacos/v3/client/ns/instance"+at, nil, nil).body, "ok", ip)
			require.Contains(t, n.do(t, "GET /nacos/v1/ns/instance/list?serviceName=g@@s", nil, nil).body, `"hosts":[]`, ip)
		}
	}
}

func TestAddress_ThatIsNoneIsRefusedButStaysRemovable(t *testing.T) {
	n := start(t)
	svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}
	for _, ip := range []string{"127.0.0.1:80", "http://127.0.0.1", "127。0。0。1", "[127.0.0.1]", "[::1", "::1::", "a..b", "a,b", "${host}"} {
		stored := host(ip, func(i *naming.Registration) { i.Ephemeral = false })
		require.NoError(t, n.router.Direct().Publish(t.Context(), consistency.Publication{
			Service: svc, Publisher: stored.Key().Address(), Instances: []*naming.Registration{stored},
		}))
		at := " /nacos/v1/ns/instance?serviceName=g@@s&port=80&ephemeral=false&ip=" + url.QueryEscape(ip)
		require.Equal(t, http.StatusBadRequest, n.do(t, "POST"+at, nil, nil).status, ip)
		require.Equal(t, http.StatusOK, n.do(t, "GET"+at, nil, nil).status, ip)
		require.Equal(t, "ok", n.do(t, "DELETE"+at, nil, nil).body, ip)
		require.Contains(t, n.do(t, "GET"+at, nil, nil).body, "neither an IP address nor a host name", ip)
	}
}

func TestRegisterV1_ReadsWhatPeopleWrite(t *testing.T) {
	n := start(t)
	const at = "POST /nacos/v1/ns/instance?serviceName=g@@s&ip=127.0.0.1&port=80&"
	require.Equal(t, "ok", n.do(t, at+"enabled=1&healthy=1&ephemeral=1&metadata=a=b,+c=d", nil, nil).body)
	list := n.do(t, "GET /nacos/v1/ns/instance/list?serviceName=g@@s&healthyOnly=1", nil, nil).body
	require.Contains(t, list, `"healthy":true,"enabled":true,"ephemeral":true`)
	require.Contains(t, list, `{"a":"b","c":"d"}`)
	for _, name := range []string{"enabled", "enable", "healthy", "ephemeral", "weight"} {
		a := n.do(t, at+name+"=1,5", nil, nil)
		require.Equal(t, http.StatusBadRequest, a.status)
		require.Contains(t, a.body, "Param '"+name+"' is illegal, '1,5'")
	}
}

func TestLists_TakeTheLargestPages(t *testing.T) {
	n := start(t)
	n.set(t, host("127.0.0.1"), host("127.0.0.2"))
	const most = "9223372036854775807"
	for _, path := range []string{
		"v1/ns/service/list", "v1/ns/service/subscribers", "v1/ns/catalog/services", "v1/ns/catalog/instances", "v2/ns/service/list",
		"v2/ns/catalog/instances", "v3/admin/ns/service/list", "v3/admin/ns/service/subscribers", "v3/console/ns/instance/list",
	} {
		for _, page := range [][2]string{{"1", most}, {"2", most}, {"3", most}, {most, "2"}, {most, most}} {
			a := n.do(t, "GET /nacos/"+path+"?groupName=g&serviceName=s&clusterName=DEFAULT&pageNo="+page[0]+"&pageSize="+page[1], nil, nil)
			require.Equal(t, http.StatusOK, a.status, "%s %v: %s", path, page, a.body)
			if page[0] != "1" {
				require.NotContains(t, a.body, "127.0.0.1", "%s %v", path, page)
			}
		}
	}
}

func TestAnswers_ForbidSniffing(t *testing.T) {
	n := start(t)
	for _, request := range []string{"GET /nacos/", "GET /nacos/actuator/prometheus", "GET /none", "PUT /nacos/", "GET /nacos/v1/ns/instance/list?serviceName=a+b"} {
		require.Equal(t, "nosniff", n.do(t, request, nil, nil).header.Get("X-Content-Type-Options"), request)
	}
}

func TestTarget_KeepsEveryKeyAndPassesNoReservedOne(t *testing.T) {
	for _, ip := range []string{"::1", "[::1]"} {
		got := appendTarget(nil, naming.ServiceKey{
			Namespace: "shop", Group: "g", Name: "s",
		}, host(ip, func(i *naming.Registration) {
			i.Metadata = naming.MetadataOf(map[string]string{
				"app": "gateway", "gateway": "east", "a-b": "1", "a.b": "2", "a_b_2": "3", "__address__": "4", "__meta_clusterName": "5", "区域": "6", "区": "7", "": "8",
			})
		}))
		require.True(t, json.Valid(got))
		require.JSONEq(t, `{"targets":["[::1]:80"],"labels":{"__meta_clusterName":"DEFAULT",
			"__meta_namespace":"shop","__meta_group":"g","__meta_service":"s","app":"gateway","gateway":"east","a_b":"1","a_b_3":"2","a_b_2":"3",
			"metadata__address__":"4","metadata__meta_clusterName":"5","metadata__":"6","metadata_":"7","_":"8"}}`, string(got))
	}
}

func TestPrometheus_MetadataRenamesNoTarget_AndLeaksNoPassword(t *testing.T) {
	metadata := map[string]string{
		"job": "rollcall", "instance": "n1", "db.password": "Kettle", "url": "redis://a:Kettle@cache",
		naming.MetaStart: "1", "zone": "east",
	}
	require.Equal(t, `,"zone":"east","metadata_instance":"n1","metadata_job":"rollcall"`,
		string(appendMetadataLabels(nil, naming.MetadataOf(metadata))))
}

func TestDeregister_RemovesEverySpelling(t *testing.T) {
	for _, kind := range []string{"true", "false"} {
		n := start(t)
		at := " /nacos/v1/ns/instance?serviceName=g@@s&port=80&ephemeral=" + kind + "&ip="
		for _, ip := range []string{"[::1]", "::1", "0:0:0:0:0:0:0:1", "127.0.0.1"} {
			require.Equal(t, "ok", n.do(t, "POST"+at+url.QueryEscape(ip), nil, nil).body)
		}
		require.Equal(t, "ok", n.do(t, "DELETE"+at+"::1", nil, nil).body)
		s, _ := n.registry.Service(naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"})
		require.Len(t, s.Instances, 1)
		require.Equal(t, "127.0.0.1", s.Instances[0].IP)
	}
}

func TestRefusals_NameThePairAndTheUnreadJSON(t *testing.T) {
	n := start(t)
	const register = "POST /nacos/v1/ns/instance?ip=127.0.0.1&port=80"
	require.Contains(t, n.do(t, register+"&serviceName=s&metadata=a=b,c", nil, nil).body, "'c' is not k=v")
	asJSON := http.Header{"Content-Type": {"application/json"}}
	a := n.do(t, register, asJSON, url.Values{"serviceName": {"s"}})
	require.Equal(t, http.StatusUnsupportedMediaType, a.status)
	require.Contains(t, a.body, "Param 'serviceName' is required. A body in JSON is not read")
	require.NotContains(t, n.do(t, register, asJSON, nil).body, "JSON")
}
