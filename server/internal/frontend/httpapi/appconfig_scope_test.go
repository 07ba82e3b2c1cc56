package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/frontend/web"
)

type describedConfig struct{ ID, Content, Desc, AppName string }

func TestConfigsByID_StayWithinTheNamedNamespace(t *testing.T) {
	n := start(t)
	const admin, name = "/nacos/v3/admin/cs/config", "&groupName=SHOP&dataId=db.yaml"
	for _, namespace := range []string{"stage", "prod"} {
		n.ok(t, "POST "+admin+"?content=1&namespaceId="+namespace+name)
	}
	read := func() describedConfig { return result[describedConfig](t, n, admin+"?namespaceId=prod"+name) }
	id := read().ID
	for _, export := range []string{admin + "/export?namespaceId=", "/nacos/v1/cs/configs?exportV2=true&tenant="} {
		for namespace, has := range map[string]bool{"stage": false, "prod": true, "": true} {
			zip := n.ok(t, "GET "+export+namespace+"&ids="+id).body
			require.Equal(t, has, strings.Contains(zip, "SHOP/db.yaml"), export+namespace)
		}
	}
	for _, clone := range []string{
		admin + "/clone?namespaceId=public&sourceNamespaceId=stage",
		"/nacos/v3/console/cs/config/clone?targetNamespaceId=public&namespaceId=stage",
	} {
		require.Contains(t, n.postBody(t, clone, web.JSON, `[{"configId":`+id+`}]`, nil).body, `"succCount":0`)
	}
	n.ok(t, "DELETE "+admin+"/batch?namespaceId=stage&ids="+id)
	n.ok(t, "DELETE /nacos/v1/cs/configs?delType=ids&tenant=stage&ids="+id)
	n.ok(t, "DELETE /nacos/v1/cs/configs?delType=ids&tenant=&ids="+id)
	require.Equal(t, "1", read().Content)
}

func TestPublishConfig_KeepsTheAttributesThatItDoesNotSend(t *testing.T) {
	n := start(t)
	const config = "/nacos/v3/admin/cs/config?groupName=SHOP&dataId=rules"
	for _, step := range []struct{ sent, desc, app string }{
		{"content=1&desc=ask&appName=shop", "ask", "shop"},
		{"content=2", "ask", "shop"},
		{"content=3&desc=", "", "shop"},
	} {
		n.ok(t, "POST "+config+"&"+step.sent)
		got := result[describedConfig](t, n, config)
		require.Equal(t, []string{step.desc, step.app}, []string{got.Desc, got.AppName}, step.sent)
	}
}

func TestPublishConfig_EmptyTags_ClearThemOnlyInV3(t *testing.T) {
	n := start(t)
	for path, want := range map[string]string{
		"/nacos/v1/cs/configs": "web", "/nacos/v2/cs/config": "web", "/nacos/v3/admin/cs/config": "", "/v3/console/cs/config": "",
	} {
		n.ok(t, "POST "+path+keyA+"&content=1&configTags=web")
		n.ok(t, "POST "+path+keyA+"&content=2")
		require.Equal(t, "web", n.storedConfig(t, "public/g/a").Tags, path)
		n.ok(t, "POST "+path+keyA+"&content=2&configTags=")
		require.Equal(t, want, n.storedConfig(t, "public/g/a").Tags, path)
	}
}

func TestConfigDetailV1_HasTheDefaultNamespaceAsItWasSent(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	for _, tenant := range []string{"", "public"} {
		detail := n.ok(t, "GET /nacos/v1/cs/configs"+keyA+"&show=all&tenant="+tenant)
		require.Contains(t, detail.body, `"tenant":"`+tenant+`"`)
	}
}
