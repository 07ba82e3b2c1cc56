package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPublish_BothNamesOfAParameter_ThatOfTheEndpointWins(t *testing.T) {
	t.Parallel()
	n := start(t)
	const both = "?content=x&tenant=early&namespaceId=late&group=early&groupName=late&config_tags=early&configTags=late&dataId="
	for id, c := range map[string]struct{ path, namespace, group, tags string }{
		"v1": {"/nacos/v1/cs/configs", "early", "early", "early"},
		"v2": {"/nacos/v2/cs/config", "late", "early", "late"},
		"v3": {"/nacos/v3/admin/cs/config", "late", "late", "late"},
	} {
		n.ok(t, "POST "+c.path+both+id)
		stored := n.ok(t, "GET /nacos/v1/cs/configs?show=all&tenant="+c.namespace+"&group="+c.group+"&dataId="+id)
		require.Contains(t, stored.body, `"configTags":"`+c.tags+`"`, id)
	}
	found := n.ok(t, "GET /nacos/v2/cs/config/searchDetail?pageNo=1&pageSize=9&tenant=early&namespaceId=late")
	require.Contains(t, found.body, `"dataId":"v1"`)
}

func TestFormsOfV2_AcceptCapitalizedNames(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.ok(t, "POST /nacos/v2/cs/config?DataId=a&Group=g&NamespaceId=dev&Tag=blue&Content=lost&content=gray")
	const read = "GET /nacos/v1/cs/configs?dataId=a&group=g&tenant=dev"
	require.Equal(t, "gray", n.ok(t, read+"&tag=blue").body)
	require.Equal(t, http.StatusNotFound, n.do(t, read, nil, nil).status, "a gray release is not for all clients")

	n.ok(t, "POST /nacos/v2/ns/instance?ServiceName=s&Ip=127.0.0.1&Port=80&Weight=3")
	require.Contains(t, n.ok(t, "GET /nacos/v1/ns/instance?serviceName=s&ip=127.0.0.1&port=80").body, `"weight":3.0`)
	require.Equal(t, http.StatusBadRequest, n.do(t, "POST /nacos/v1/ns/instance?ServiceName=s&ip=127.0.0.1&port=80", nil, nil).status)
}

func TestRepeatedParameter_FirstValueWins(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.ok(t, "POST /nacos/v1/cs/configs?dataId=a&dataId=b&group=g&content=first&content=second")
	require.Equal(t, "first", n.ok(t, "GET /nacos/v1/cs/configs?dataId=a&group=g").body)
}

func TestPublish_WithoutAppName_KeepsIt(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, step := range [][2]string{{"&appName=shop", "shop"}, {"", "shop"}, {"&appName=", ""}} {
		n.ok(t, "POST /nacos/v1/cs/configs"+keyA+"&content=x"+step[0])
		require.Contains(t, n.ok(t, "GET /nacos/v1/cs/configs"+keyA+"&show=all").body, `"appName":"`+step[1]+`"`)
	}
}

func TestPatchV2_EmptyMetadata_ChangesTheRest(t *testing.T) {
	t.Parallel()
	n := start(t)
	const instance = "/ns/instance?serviceName=g@@s&ip=127.0.0.1&port=80"
	n.ok(t, "POST /nacos/v1"+instance+"&metadata=a=b")
	n.ok(t, "PATCH /nacos/v2"+instance+"&weight=3&enabled=true&metadata=")
	require.Contains(t, n.ok(t, "GET /nacos/v1"+instance).body, `"weight":3.0,"healthy":true,"metadata":{"a":"b"}`)
}

func TestHasPermissionV1_HasAnEnvelope(t *testing.T) {
	t.Parallel()
	got := start(t).ok(t, "GET /nacos/v1/auth/permissions?role=r&resource=a:*:*&action=r")
	require.JSONEq(t, `{"code":0,"message":"success","data":false}`, got.body)
}
