package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/naming"
)

func TestCluster_RefusesBadCheckers(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	for checker, want := range map[string]string{
		`{"type":"TCP","intervall":"5s"}`:                                  "no key 'intervall'; the nearest one is 'interval'",
		`{"type":"TCP","zzzzzzzzzzzz":1}`:                                  "no key 'zzzzzzzzzzzz'; the keys are type, path",
		`{"type":"MYSQL","password":"hidden-word"}`:                        "no key 'password'",
		`{"type":"HTTP","headers":{"Cookie":"hidden-word"}}`:               "want a text",
		`{"type":"HTTP","headers":"A:b|Authorization Bearer hidden-word"}`: "entry 2 of headers is not name:value",
		`{"type":"HTTP","headers":"Token hidden-word:b"}`:                  "entry 1 of headers",
		`{"type":"HTTP","path":"/%zz?token=hidden-word"}`:                  "path is not valid",
		`{"type":"GRPC","serverName":"shop example"}`:                      "it must be a host name",
		`{"type":"tcp"}`:                                                "written in capitals",
		`{"type":"TCP","verify":true}`:                                  "verify is true without tls",
		`{"type":"HTTP","headers":"Cookie:******"}`:                     "send the real value",
		`{"type":"GRPC","service":"` + strings.Repeat("x", 1025) + `"}`: "service has 1025 bytes, the limit is 1024",
	} {
		body := n.putChecker(t, http.StatusBadRequest, checker)
		require.Contains(t, body, want)
		require.NotContains(t, body, "hidden-word")
	}
	for _, checker := range []string{
		`{"type":"TCP","path":"","headers":"","expectedResponseCode":200}`, // from the console of Nacos
		`{"type":"HTTP","headers":"A: b|word|"}`,
		`{"type":"HTTP","path":"` + strings.Repeat(`\u0061`, 8000) + `"}`,
	} {
		n.putChecker(t, http.StatusOK, checker)
	}
}

func TestCluster_HidesAndKeepsCredentials(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	n.putChecker(t, http.StatusOK, `{"type":"HTTP","path":"/?token=hidden-word","headers":"Authorization:Bearer hidden-word|X-Env:dev"}`)
	for _, path := range []string{"v1/ns/service", "v2/ns/service", "v3/admin/ns/service", "v1/ns/catalog/service"} {
		body := n.do(t, "GET /nacos/"+path+"?serviceName=s&groupName=g", nil, nil).body
		require.Contains(t, body, "Authorization:******|X-Env:******", path)
		require.NotContains(t, body, "hidden-word", path)
	}
	shown := gjson.Get(n.do(t, "GET /nacos/v1/ns/service?serviceName=s&groupName=g", nil, nil).body, "clusters.0.healthChecker").Raw
	n.putChecker(t, http.StatusOK, shown)
	s, _ := n.registry.Service(naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"})
	c := n.vault.Decrypt(s.Key, "DEFAULT", s.ClusterOf("DEFAULT").Checker)
	require.Equal(t, []string{"/?token=hidden-word", "Authorization:Bearer hidden-word|X-Env:dev"}, []string{c.Path, c.Headers})
}

func TestCluster_WithoutInstancesIsShown(t *testing.T) {
	n := start(t)
	n.set(t, host("127.0.0.1"))
	const of = "?serviceName=s&groupName=g&clusterName=spare"
	require.Equal(t, "ok", n.do(t, "PUT /nacos/v1/ns/cluster"+of+"&checkPort=80&useInstancePort4Check=true&healthChecker=%7B%22type%22:%22NONE%22%7D", nil, nil).body)
	for _, path := range []string{"v1/ns/service", "v2/ns/service", "v3/admin/ns/service", "v1/ns/catalog/service"} {
		require.Contains(t, n.do(t, "GET /nacos/"+path+of, nil, nil).body, `"spare","healthChecker":{"type":"NONE"}`, path)
	}
	require.JSONEq(t, `{"list":[],"count":0}`, n.do(t, "GET /nacos/v1/ns/catalog/instances"+of+"&pageNo=1&pageSize=9", nil, nil).body)
}
