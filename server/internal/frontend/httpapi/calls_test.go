package httpapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// values reads "a=1&b=2".
func values(t *testing.T, query string) url.Values {
	t.Helper()
	v, err := url.ParseQuery(query)
	require.NoError(t, err)
	return v
}

// exchange is a request, "METHOD /path?query" with a plain query, and its answer.
type exchange struct{ request, answer string }

// timeFields matches the fields of answers that hold the time.
var timeFields = regexp.MustCompile(`("(?:lastRefTime|lastUpdatedTime)":)[0-9]+`)

// check sends requests in order to one registry: later answers show the effect of earlier
// requests. It repeats them with a new registry and with the parameters of writes in a form.
func check(t *testing.T, exchanges []exchange) {
	t.Helper()
	for _, inForm := range []bool{false, true} {
		n := start(t)
		for _, e := range exchanges {
			request, query, _ := strings.Cut(e.request, "?")
			params := values(t, query)
			if inForm && !strings.HasPrefix(request, http.MethodGet) {
				query = ""
			} else {
				query, params = "?"+params.Encode(), nil
			}
			r := n.do(t, request+query, nil, params)
			require.Equal(t, 200, r.status, "%s: %s", e.request, r.body)
			require.Equal(t, e.answer, timeFields.ReplaceAllString(r.body, "${1}0"), e.request)
			kind := r.header.Get("Content-Type")
			if r.body == "ok" {
				require.Equal(t, plainText, kind)
			} else {
				require.Contains(t, kind, jsonType)
				require.True(t, json.Valid([]byte(r.body)), r.body)
			}
			require.Equal(t, strconv.Itoa(len(r.body)), r.header.Get("Content-Length"))
		}
	}
}

func TestCalls(t *testing.T) {
	const v2ok, done = `{"code":0,"message":"success","data":"ok"}`, `{"code":0,"message":"success","data":true}`
	for name, exchanges := range map[string][]exchange{
		"v1 instances": {
			{"POST /nacos/v1/ns/instance?serviceName=g@@s&groupName=other&ip=10.0.0.1&port=80&enabled=true&enable=false", "ok"},
			{"GET /nacos/v1/ns/instance/list?serviceName=s&groupName=g&healthyOnly=TRUE&clusters=DEFAULT", `{"name":"g@@s","groupName":"g","clusters":"DEFAULT","cacheMillis":10000,"hosts":[{"instanceId":"10.0.0.1#80#DEFAULT#g@@s","ip":"10.0.0.1","port":80,"weight":1.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT","serviceName":"g@@s","metadata":{},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000,"instanceIdGenerator":"simple"}],"lastRefTime":0,"checksum":"","allIPs":false,"reachProtectionThreshold":false,"valid":true}`},
			{"PUT /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&weight=3&enabled=false&metadata=a=1,b=2", "ok"},
			{"PATCH /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&weight=2.5", "ok"},
			{"GET /nacos/v3/admin/ns/instance?serviceName=s&groupName=g&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"instanceId":"10.0.0.1#80#DEFAULT#g@@s","ip":"10.0.0.1","port":80,"weight":2.5,"healthy":true,"enabled":false,"ephemeral":true,"clusterName":"DEFAULT","serviceName":"g@@s","metadata":{"a":"1","b":"2"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}}`},
			{"PATCH /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&enabled=yes&metadata=null", "ok"},
			{"GET /nacos/v3/admin/ns/instance?serviceName=s&groupName=g&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"instanceId":"10.0.0.1#80#DEFAULT#g@@s","ip":"10.0.0.1","port":80,"weight":2.5,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT","serviceName":"g@@s","metadata":{},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000,"instanceIdGenerator":"simple"}}`},
			{"DELETE /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&clusterName=c", "ok"},
			{"GET /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80", `{"service":"g@@s","instanceId":"10.0.0.1#80#DEFAULT#g@@s","ip":"10.0.0.1","port":80,"clusterName":"DEFAULT","weight":2.5,"healthy":true,"metadata":{}}`},
			{"DELETE /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80", "ok"},
			{"GET /nacos/v1/ns/instance/statuses?key=g@@s", `{"ips":[]}`},
		},
		"v1 persistent instance": {
			{`POST /nacos/v1/ns/instance?namespaceId=dev&serviceName=s&ip=10.0.0.1&port=80&weight=2.5&healthy=False&enable=no&ephemeral=false&cluster=c&metadata={"k":"v"}`, "ok"},
			{"GET /nacos/v3/admin/ns/instance?namespaceId=dev&serviceName=s&clusterName=c&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"instanceId":"10.0.0.1#80#c#DEFAULT_GROUP@@s","ip":"10.0.0.1","port":80,"weight":2.5,"healthy":false,"enabled":false,"ephemeral":false,"clusterName":"c","serviceName":"DEFAULT_GROUP@@s","metadata":{"k":"v"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}}`},
			{"DELETE /nacos/v1/ns/instance?namespaceId=dev&serviceName=s&ip=10.0.0.1&port=80", "ok"},
			{"GET /nacos/v1/ns/instance/statuses?key=dev##DEFAULT_GROUP@@s", `{"ips":["10.0.0.1:80_false"]}`},
			{"DELETE /nacos/v1/ns/instance?namespaceId=dev&serviceName=s&ip=10.0.0.1&port=80&ephemeral=false", "ok"},
			{"GET /nacos/v1/ns/instance/statuses?key=dev##DEFAULT_GROUP@@s", `{"ips":[]}`},
		},
		"kind by default": {
			{"PUT /nacos/v1/ns/operator/switches?entry=defaultInstanceEphemeral&value=false", "ok"},
			{"POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1&port=80", "ok"},
			{"POST /nacos/v2/ns/instance?serviceName=s&ip=10.0.0.2&port=80", v2ok},
			{"GET /nacos/v2/ns/client/list", `{"code":0,"message":"success","data":["10.0.0.1:80#false","10.0.0.2:80#false","1_10.0.0.7_5"]}`},
			{"DELETE /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1&port=80", "ok"},
			{"DELETE /nacos/v2/ns/instance?serviceName=s&ip=10.0.0.2&port=80", v2ok},
			{"GET /nacos/v2/ns/client/list", `{"code":0,"message":"success","data":["1_10.0.0.7_5"]}`},
		},
		"v1 heartbeats": {
			{"PUT /nacos/v1/ns/instance/beat?serviceName=g@@s&ip=10.0.0.1&port=80", `{"clientBeatInterval":5000,"code":20404,"lightBeatEnabled":true}`},
			{"PUT /nacos/v1/ns/instance/beat?serviceName=g@@s", `{"clientBeatInterval":5000,"code":20404,"lightBeatEnabled":true}`},
			{`PUT /nacos/v1/ns/instance/beat?serviceName=g@@s&clusterName=other&beat={"ip":"10.0.0.1","port":80,"weight":2,"cluster":"c","metadata":{"k":"v"},"serviceName":"g@@s","scheduled":false,"instanceId":"i"}`, `{"clientBeatInterval":5000,"code":10200,"lightBeatEnabled":true}`},
			{`PUT /nacos/v1/ns/instance/beat?serviceName=g@@s&clusterName=other&beat={"ip":"10.0.0.2","port":80}`, `{"clientBeatInterval":5000,"code":10200,"lightBeatEnabled":true}`},
			{"PUT /nacos/v1/ns/operator/switches?entry=clientBeatInterval&value=7000", "ok"},
			{"PUT /nacos/v1/ns/ops/switches?entry=lightBeatEnabled&value= false ", "ok"},
			{"PUT /nacos/v1/ns/instance/beat?serviceName=g@@s&ip=10.0.0.1&port=80", `{"clientBeatInterval":7000,"code":10200,"lightBeatEnabled":false}`},
			{"GET /nacos/v3/admin/ns/instance/list?serviceName=s&groupName=g&clusterName=c", `{"code":0,"message":"success","data":[{"instanceId":"10.0.0.1#80#c#g@@s","ip":"10.0.0.1","port":80,"weight":2.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"c","serviceName":"g@@s","metadata":{"k":"v"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}]}`},
			{"GET /nacos/v3/admin/ns/instance/list?serviceName=s&groupName=g&clusterName=other", `{"code":0,"message":"success","data":[{"instanceId":"10.0.0.2#80#other#g@@s","ip":"10.0.0.2","port":80,"weight":1.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"other","serviceName":"g@@s","metadata":{},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000,"instanceIdGenerator":"simple"}]}`},
		},
		"metadata of several instances": {
			{"POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1&port=80", "ok"},
			{"POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.2&port=81&clusterName=c", "ok"},
			{`PUT /nacos/v1/ns/instance/metadata/batch?serviceName=s&metadata={"k":"v","l":"w"}`, `{"updated":["10.0.0.1:80:unknown:DEFAULT:ephemeral","10.0.0.2:81:unknown:c:ephemeral"]}`},
			{`DELETE /nacos/v1/ns/instance/metadata/batch?serviceName=s&metadata={"k":""}`, `{"updated":["10.0.0.1:80:unknown:DEFAULT:ephemeral","10.0.0.2:81:unknown:c:ephemeral"]}`},
			{`PUT /nacos/v2/ns/instance/metadata/batch?serviceName=s&metadata=k=x&instances=[{"ip":"10.0.0.2","port":"81","clusterName":"c"}]`, `{"code":0,"message":"success","data":{"updated":["10.0.0.2:81:unknown:c:ephemeral"]}}`},
			{`DELETE /nacos/v2/ns/instance/metadata/batch?serviceName=s&metadata=l=&instances=[{"ip":"10.0.0.1","port":80}]`, `{"code":0,"message":"success","data":{"updated":["10.0.0.1:80:unknown:DEFAULT:ephemeral"]}}`},
			{"GET /nacos/v2/ns/instance?serviceName=s&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"serviceName":"DEFAULT_GROUP@@s","instanceId":null,"ip":"10.0.0.1","port":80,"clusterName":"DEFAULT","weight":1.0,"healthy":true,"metadata":{}}}`},
			{"GET /nacos/v2/ns/instance?serviceName=s&clusterName=c&ip=10.0.0.2&port=81", `{"code":0,"message":"success","data":{"serviceName":"DEFAULT_GROUP@@s","instanceId":null,"ip":"10.0.0.2","port":81,"clusterName":"c","weight":1.0,"healthy":true,"metadata":{"k":"x","l":"w"}}}`},
		},
		"v1 services": {
			{`POST /nacos/v1/ns/service?serviceName=s&groupName=g&protectThreshold=0.5&metadata=k=v&selector={"type":"label","expression":"CONSUMER.label.a = PROVIDER.label.a %26 CONSUMER.label.b=PROVIDER.label.b"}`, "ok"},
			{"GET /nacos/v1/ns/service?serviceName=g@@s", `{"namespaceId":"public","groupName":"g","name":"s","protectThreshold":0.5,"metadata":{"k":"v"},"selector":{"type":"label","expression":"CONSUMER.label.a = PROVIDER.label.a & CONSUMER.label.b=PROVIDER.label.b","labels":["a","b"],"contextType":"CMDB"},"clusters":[]}`},
			{"PUT /nacos/v1/ns/service?serviceName=g@@s&protectThreshold=0.25", "ok"},
			{"GET /nacos/v2/ns/service?serviceName=g@@s", `{"code":0,"message":"success","data":{"namespace":"public","serviceName":"s","groupName":"g","clusterMap":{},"protectThreshold":0.25,"metadata":{},"selector":{"type":"none","contextType":"NONE"},"ephemeral":false}}`},
			{"GET /nacos/v1/ns/service/list?pageNo=1&pageSize=3&groupName=g", `{"count":1,"doms":["s"]}`},
			{"GET /nacos/v1/ns/service/list?pageNo=x&pageSize=y&groupName=g", `{"count":1,"doms":[]}`},
			{"DELETE /nacos/v1/ns/service?serviceName=g@@s", "ok"},
			{"GET /nacos/v1/ns/service/names", `{"META-INF/services":{},"count":0}`},
			{"GET /nacos/v1/ns/service/subscribers?serviceName=s", `{"count":0,"subscribers":[]}`},
		},
		"v2 instances": {
			{`POST /nacos/v2/ns/instance?serviceName=s&groupName=g&ip=10.0.0.1&port=80&weight=2&healthy=1&enabled=off&clusterName=c&metadata={"k":"v"}`, v2ok},
			{"GET /nacos/v3/admin/ns/instance?serviceName=s&groupName=g&clusterName=c&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"instanceId":"10.0.0.1#80#c#g@@s","ip":"10.0.0.1","port":80,"weight":2.0,"healthy":true,"enabled":false,"ephemeral":true,"clusterName":"c","serviceName":"g@@s","metadata":{"k":"v"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}}`},
			{"PUT /nacos/v2/ns/instance?serviceName=s&groupName=g&clusterName=c&ip=10.0.0.1&port=80&weight=1&enabled=true&metadata=l=w", v2ok},
			{"GET /nacos/v3/admin/ns/instance?serviceName=s&groupName=g&clusterName=c&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"instanceId":"10.0.0.1#80#c#g@@s","ip":"10.0.0.1","port":80,"weight":1.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"c","serviceName":"g@@s","metadata":{"k":"v","l":"w"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}}`},
			{"PATCH /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&cluster=c&weight=5&enabled=true&metadata=k=v", "ok"},
			{"GET /nacos/v2/ns/instance?serviceName=s&groupName=g&clusterName=c&ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"serviceName":"g@@s","instanceId":null,"ip":"10.0.0.1","port":80,"clusterName":"c","weight":5.0,"healthy":true,"metadata":{"k":"v"}}}`},
			{"PUT /nacos/v2/ns/instance/beat?serviceName=g@@s&ip=10.0.0.1&port=80", `{"clientBeatInterval":5000,"code":10200,"lightBeatEnabled":true}`},
			{"GET /nacos/v2/ns/instance/statuses/g@@s", `{"ips":["10.0.0.1:80_true"]}`},
			{"DELETE /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80", v2ok},
			{"GET /nacos/v2/ns/instance/statuses/g@@s", `{"ips":[]}`},
		},
		"v2 services": {
			{"POST /nacos/v2/ns/service?serviceName=a&ephemeral=true", v2ok},
			{"POST /nacos/v2/ns/service?serviceName=b", v2ok},
			{"PUT /nacos/v2/ns/service?serviceName=b&protectThreshold=0.75", v2ok},
			{"GET /nacos/v2/ns/service?serviceName=a", `{"code":0,"message":"success","data":{"namespace":"public","serviceName":"a","groupName":"DEFAULT_GROUP","clusterMap":{},"protectThreshold":0.0,"metadata":{},"selector":{"type":"none","contextType":"NONE"},"ephemeral":true}}`},
			{"GET /nacos/v2/ns/service?serviceName=b", `{"code":0,"message":"success","data":{"namespace":"public","serviceName":"b","groupName":"DEFAULT_GROUP","clusterMap":{},"protectThreshold":0.75,"metadata":{},"selector":{"type":"none","contextType":"NONE"},"ephemeral":false}}`},
			{"GET /nacos/v2/ns/service/list?pageNo=2&pageSize=1", `{"code":0,"message":"success","data":{"count":2,"services":["b"]}}`},
			{"DELETE /nacos/v2/ns/service?serviceName=a", v2ok},
			{"GET /nacos/v2/ns/service/list", `{"code":0,"message":"success","data":{"count":1,"services":["b"]}}`},
		},
		"settings that a request does not name": {
			{"POST /nacos/v2/ns/service?serviceName=s&protectThreshold=0.5&metadata=k=v", v2ok},
			{"PUT /nacos/v2/ns/service?serviceName=s&metadata=l=w", v2ok},
			{"GET /nacos/v1/ns/service?serviceName=s", `{"namespaceId":"public","groupName":"DEFAULT_GROUP","name":"s","protectThreshold":0.5,"metadata":{"l":"w"},"selector":{"type":"none","contextType":"NONE"},"clusters":[]}`},
			{"PUT /nacos/v3/admin/ns/service?serviceName=s&protectThreshold=0", v2ok},
			{"POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1&port=80&ephemeral=false", "ok"},
			{`PUT /nacos/v1/ns/cluster?serviceName=s&clusterName=DEFAULT&checkPort=80&useInstancePort4Check=true&healthChecker={"type":"TCP"}&metadata=k=v`, "ok"},
			{`PUT /nacos/v1/ns/cluster?serviceName=s&clusterName=DEFAULT&checkPort=80&useInstancePort4Check=true&healthChecker={"type":"NONE"}`, "ok"},
			{"GET /nacos/v1/ns/service?serviceName=s", `{"namespaceId":"public","groupName":"DEFAULT_GROUP","name":"s","protectThreshold":0.0,"metadata":{},"selector":{"type":"none","contextType":"NONE"},"clusters":[{"name":"DEFAULT","healthChecker":{"type":"NONE"},"metadata":{"k":"v"}}]}`},
			{`PUT /nacos/v3/admin/ns/cluster?serviceName=s&clusterName=DEFAULT&checkPort=80&useInstancePort4Check=true&healthChecker={"type":"NONE"}&metadata={}`, v2ok},
			{"GET /nacos/v1/ns/service?serviceName=s", `{"namespaceId":"public","groupName":"DEFAULT_GROUP","name":"s","protectThreshold":0.0,"metadata":{},"selector":{"type":"none","contextType":"NONE"},"clusters":[{"name":"DEFAULT","healthChecker":{"type":"NONE"},"metadata":{}}]}`},
		},
		"v3 instances": {
			{"POST /nacos/v3/client/ns/instance?serviceName=s&ip=10.0.0.1&port=80&heartBeat=true", `{"code":21003,"message":"instance not found","data":null}`},
			{"POST /nacos/v3/client/ns/instance?serviceName=s&ip=10.0.0.1&port=80", v2ok},
			{"POST /nacos/v3/client/ns/instance?serviceName=s&ip=10.0.0.1&port=80&heartBeat=true", v2ok},
			{`PUT /nacos/v3/admin/ns/instance/partial?serviceName=s&ip=10.0.0.1&port=80&weight=2&metadata={"a.b":"first","a_b":"second"}`, v2ok},
			{"GET /nacos/v3/client/ns/instance/list?serviceName=s", `{"code":0,"message":"success","data":[{"instanceId":"10.0.0.1#80#DEFAULT#DEFAULT_GROUP@@s","ip":"10.0.0.1","port":80,"weight":2.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT","serviceName":"DEFAULT_GROUP@@s","metadata":{"a.b":"first","a_b":"second"},"instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}]}`},
			{"GET /nacos/prometheus/namespaceId/public/service/s", `[{"targets":["10.0.0.1:80"],"labels":{"__meta_clusterName":"DEFAULT","__meta_namespace":"public","__meta_group":"DEFAULT_GROUP","__meta_service":"s","a_b":"first","a_b_2":"second"}}]`},
			{"DELETE /nacos/v3/client/ns/instance?serviceName=s&ip=10.0.0.1&port=80", v2ok},
			{"GET /nacos/v3/client/ns/instance/list?serviceName=s", `{"code":0,"message":"success","data":[]}`},
			{"GET /nacos/prometheus", "[]"},
		},
		"clusters and their health": {
			{"POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1&port=80&ephemeral=false", "ok"},
			{"PUT /nacos/v1/ns/instance/metadata/batch?serviceName=s&metadata=k=v", `{"updated":["10.0.0.1:80:unknown:DEFAULT:persist"]}`},
			{`PUT /nacos/v3/admin/ns/cluster?serviceName=s&clusterName=DEFAULT&checkPort=81&useInstancePort4Check=true&healthChecker={"type":"NONE"}`, v2ok},
			{"PUT /nacos/v3/admin/ns/health/instance?serviceName=s&ip=10.0.0.1&port=80&healthy=false", v2ok},
			{"GET /nacos/v1/ns/instance/statuses?key=DEFAULT_GROUP@@s", `{"ips":["10.0.0.1:80_false"]}`},
			{"GET /nacos/v3/admin/ns/service?serviceName=s", `{"code":0,"message":"success","data":{"namespaceId":"public","serviceName":"s","groupName":"DEFAULT_GROUP","clusterMap":{"DEFAULT":{"clusterName":"DEFAULT","healthChecker":{"type":"NONE"},"healthyCheckPort":81,"useInstancePortForCheck":true,"metadata":{},"hosts":null}},"protectThreshold":0.0,"metadata":{},"selector":{"type":"none","contextType":"NONE"},"ephemeral":false}}`},
		},
		"status": {
			{"GET /nacos/v1/ns/operator/metrics", `{"status":"UP"}`},
			{"PUT /nacos/v2/ns/operator/switches?entry=overriddenServerStatus&value=READ_ONLY", v2ok},
			{"GET /nacos/v2/ns/ops/metrics?onlyStatus=1", `{"code":0,"message":"success","data":{"status":"READ_ONLY"}}`},
		},
		"names": {
			{"POST /nacos/v1/ns/service?serviceName=g@@a&namespaceId=dev", "ok"},
			{"POST /nacos/v1/ns/service?serviceName=g@@a", "ok"},
			{"POST /nacos/v1/ns/service?serviceName=g@@b", "ok"},
			{"GET /nacos/v1/ns/service/names?expr=a", `{"META-INF/services":{"dev":["g@@a"],"public":["g@@a"]},"count":2}`},
			{"GET /nacos/v1/ns/api/allDomNames", `{"count":3,"doms":{"dev":["a"],"public":["a","b"]}}`},
			{"GET /nacos/v1/ns/api/hello", "ok"},
		},
		"clients": {
			{"POST /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80", "ok"},
			{"GET /nacos/v3/admin/ns/client/list", `{"code":0,"message":"success","data":["10.0.0.1:80#true","1_10.0.0.7_5"]}`},
			{"GET /nacos/v3/admin/ns/client?clientId=10.0.0.1:80#true", `{"code":0,"message":"success","data":{"clientId":"10.0.0.1:80#true","ephemeral":true,"lastUpdatedTime":0,"clientType":"ipPort","connectType":null,"appName":null,"version":null,"clientIp":null,"clientPort":0}}`},
			{"GET /nacos/v2/ns/client?clientId=1_10.0.0.7_5", `{"code":0,"message":"success","data":{"clientId":"1_10.0.0.7_5","ephemeral":true,"lastUpdatedTime":0,"clientType":"connection","connectType":"GRPC","appName":"shop","version":"Nacos-Java-Client:v2.2.0","clientIp":"10.0.9.9","clientPort":"5"}}`},
			{"GET /nacos/v2/ns/client/publish/list?clientId=10.0.0.1:80#true", `{"code":0,"message":"success","data":[{"namespace":"public","group":"g","serviceName":"s","registeredInstance":{"ip":"10.0.0.1","port":80,"cluster":"DEFAULT"}}]}`},
			{"GET /nacos/v3/admin/ns/client/service/publisher/list?serviceName=s&groupName=g", `{"code":0,"message":"success","data":[{"clientId":"10.0.0.1:80#true","ip":"10.0.0.1","port":80,"clusterName":"DEFAULT"}]}`},
			{"GET /nacos/v3/admin/ns/client/distro?ip=10.0.0.1&port=80", `{"code":0,"message":"success","data":{"responsibleServer":"10.0.1.1:8848"}}`},
		},
		"namespaces": {
			{"POST /v1/console/namespaces?customNamespaceId=dev&namespaceName=N", "true"},
			{"PUT /v2/console/namespace?namespaceId=dev&namespaceName=M&namespaceDesc=d", done},
			{"GET /nacos/v3/admin/core/namespace?namespaceId=dev", `{"code":0,"message":"success","data":{"namespace":"dev","namespaceShowName":"M","namespaceDesc":"d","quota":200,"configCount":0,"type":1}}`},
			{"GET /nacos/v3/admin/core/namespace/check?namespaceId=dev", `{"code":0,"message":"success","data":1}`},
			{"DELETE /nacos/v3/admin/core/namespace?namespaceId=dev", done},
			{"GET /nacos/v3/console/core/namespace/exist?customNamespaceId=dev", `{"code":0,"message":"success","data":false}`},
			{"GET /nacos/v1/console/namespaces", `{"code":200,"message":null,"data":[{"namespace":"","namespaceShowName":"public","namespaceDesc":"Default Namespace","quota":200,"configCount":0,"type":0}]}`},
		},
	} {
		t.Run(name, func(t *testing.T) { check(t, exchanges) })
	}
}

func TestDeregister_IsOKAlsoWithoutEffect(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	for _, ip := range []string{"10.0.0.1", "10.0.0.2"} {
		require.Equal(t, "ok", n.do(t, "DELETE /nacos/v1/ns/instance?groupName=g&serviceName=s&port=80&ip="+ip, nil, nil).body)
	}
}

func TestServiceNames_PageSizeOfV2(t *testing.T) {
	n := start(t)
	for k := range maxPage + 1 {
		svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: strconv.Itoa(k)}
		require.NoError(t, n.registry.CreateService(t.Context(), svc, naming.Settings{}))
	}
	for query, want := range map[string]int{"": 20, "&pageSize=900": maxPage} {
		var page struct{ Data struct{ Services []string } }
		require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET /nacos/v2/ns/service/list?groupName=g"+query, nil, nil).body), &page))
		require.Len(t, page.Data.Services, want)
	}
}

func TestCounts(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"), host("10.0.0.2"))
	for _, kind := range []string{"true", "false"} {
		require.Equal(t, 200, n.do(t, "POST /nacos/v1/ns/instance?ip=10.0.0.1&port=80&serviceName="+kind+"&ephemeral="+kind, nil, nil).status)
	}
	n.udp.subscribe(naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}, naming.Filter{}, "127.0.0.1", 5555, "127.0.0.1:1", javaClient, "", n.anonymous(t))
	var v1 map[string]any
	require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET /nacos/v1/ns/operator/metrics?onlyStatus=false", nil, nil).body), &v1))
	var v2 struct {
		Code int
		Data map[string]any
	}
	require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET /nacos/v2/ns/operator/metrics?onlyStatus=false", nil, nil).body), &v2))
	require.Zero(t, v2.Code)
	want := map[string]any{
		"status": "UP", "serviceCount": 3.0, "instanceCount": 4.0, "subscribeCount": 1.0, "clientCount": 4.0,
		"connectionBasedClientCount": 1.0, "ephemeralIpPortClientCount": 2.0, "persistentIpPortClientCount": 1.0, "responsibleClientCount": 4.0,
	}
	for _, got := range []map[string]any{v1, v2.Data} {
		for _, name := range []string{"cpu", "load", "mem"} {
			value, ok := got[name].(float64)
			require.True(t, ok, name)
			require.GreaterOrEqual(t, value, 0.0)
			delete(got, name)
		}
	}
	require.Equal(t, want, v2.Data)
	want["responsibleInstanceCount"] = 4.0
	require.Equal(t, want, v1)
}

func TestSwitches(t *testing.T) {
	n := start(t)
	var bare map[string]any
	require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET /nacos/v1/ns/operator/switches", nil, nil).body), &bare))
	require.Equal(t, true, bare["lightBeatEnabled"])
	require.InDelta(t, 5000, bare["clientBeatInterval"], 0)
	require.Equal(t, "00-00---000-NACOS_SWITCH_DOMAIN-000---00-00", bare["name"])
	require.Nil(t, bare["overriddenServerStatus"])
	require.Contains(t, bare, "overriddenServerStatus")
	var enveloped struct{ Data map[string]any }
	require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET /nacos/v2/ns/ops/switches", nil, nil).body), &enveloped))
	require.Equal(t, bare, enveloped.Data)
}

func TestSelector(t *testing.T) {
	for raw, want := range map[string]naming.Selector{
		"":                                 {Type: "none"},
		`{"type":"none"}`:                  {Type: "none"},
		`{"type":"label","expression":""}`: {Type: "label", Labels: []string{}},
		`%7B%22type%22%3A%22none%22%7D`:    {Type: "none"}, // escaped once more
		`{"type":"label","expression":"CONSUMER.label.a=PROVIDER.label.a&CONSUMER.label.a=PROVIDER.label.a"}`: {
			Type: "label", Expression: "CONSUMER.label.a=PROVIDER.label.a&CONSUMER.label.a=PROVIDER.label.a", Labels: []string{"a"},
		},
	} {
		got, err := parseSelector(raw)
		require.NoError(t, err, raw)
		require.Equal(t, want, got, raw)
	}
	for _, raw := range []string{
		"x", "[]", "{}", `{"type":"other"}`, "%zz", `{"type":{}}`,
		`{"type":"label","expression":"a=b"}`, `{"type":"label","expression":"CONSUMER.label.a=PROVIDER.label.b"}`,
		`{"type":"label","expression":"CONSUMER.label.=PROVIDER.label."}`, `{"type":"label","expression":"CONSUMER.label.a"}`,
	} {
		_, err := parseSelector(raw)
		require.Error(t, err, raw)
	}
}

func TestMissingParameters(t *testing.T) {
	n := start(t)
	for request, want := range map[string]string{
		"POST /nacos/v1/ns/instance?":                            "Param 'serviceName' is required.",
		"POST /nacos/v1/ns/instance?serviceName=s":               "Param 'ip' is required.",
		"POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1":   "Param 'port' is required.",
		"PATCH /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1":  "Param 'port' is required.",
		"GET /nacos/v1/ns/instance/list?":                        "Param 'serviceName' is required.",
		"PUT /nacos/v1/ns/instance/beat?":                        "Param 'serviceName' is required.",
		"GET /nacos/v1/ns/instance/statuses?":                    "Parameter 'key' is missing",
		"GET /nacos/v1/ns/instance/statuses?key=s":               nameFormat,
		"PUT /nacos/v1/ns/instance/metadata/batch?serviceName=s": "Param 'metadata' is required.",
		"POST /nacos/v1/ns/service?":                             "Parameter 'serviceName' is missing",
		"DELETE /nacos/v1/ns/service?":                           "Parameter 'serviceName' is missing",
		"GET /nacos/v1/ns/service?":                              "Parameter 'serviceName' is missing",
		"PUT /nacos/v1/ns/service?serviceName=s":                 "Param 'protectThreshold' is required.",
		"GET /nacos/v1/ns/service/list?":                         "Param 'pageNo' is required.",
		"GET /nacos/v1/ns/service/list?pageNo=1":                 "Param 'pageSize' is required.",
		"GET /nacos/v1/ns/service/subscribers?":                  "Param 'serviceName' is required.",
		"PUT /nacos/v1/ns/operator/switches?":                    "Parameter 'entry' is missing",
		"PUT /nacos/v1/ns/operator/switches?entry=e":             "Parameter 'value' is missing",
		"GET /nacos/v1/ns/instance/list?serviceName=@@s":         "groupName can't be empty",
		"GET /nacos/v1/ns/instance/list?serviceName=g@@":         "Service name filter error",
		"GET /nacos/v1/ns/instance/list?serviceName=%20":         nameFormat,
		"POST /nacos/v2/ns/instance?":                            "Required parameter 'serviceName' type String is not present",
		"POST /nacos/v2/ns/instance?serviceName=s":               "Required parameter 'ip' type String is not present",
		"POST /nacos/v2/ns/instance?serviceName=s&ip=10.0.0.1":   "Required parameter 'port' type Integer is not present",
		"GET /nacos/v2/ns/instance?":                             "Required request parameter 'serviceName' for method parameter type String is not present",
		"GET /nacos/v2/ns/instance?serviceName=s":                "Required request parameter 'ip' for method parameter type String is not present",
		"GET /nacos/v2/ns/instance?serviceName=s&ip=10.0.0.1":    "Required request parameter 'port' for method parameter type Integer is not present",
		"GET /nacos/v2/ns/instance/list?":                        "Required request parameter 'serviceName'",
		"PATCH /nacos/v2/ns/instance?":                           "Required request parameter 'serviceName'",
		"PATCH /nacos/v2/ns/instance?serviceName=s&ip=10.0.0.1&port=80&weight=1&enabled=true&metadata=a=1": nameFormat,
		"PATCH /nacos/v2/ns/instance?serviceName=g@@s":                                                     "Required request parameter 'ip'",
		"PATCH /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1":                                         "Required request parameter 'port'",
		"PATCH /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80":                                 "Required request parameter 'weight' for method parameter type Double",
		"PATCH /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&weight=1":                        "Required request parameter 'enabled' for method parameter type Boolean",
		"PATCH /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80&weight=1&enabled=true":           "Required request parameter 'metadata' for method parameter type String",
		"PUT /nacos/v2/ns/instance/beat?serviceName=s":                                                     nameFormat,
		"GET /nacos/v2/ns/instance/statuses/s":                                                             nameFormat,
		"PUT /nacos/v2/ns/instance/metadata/batch?serviceName=s":                                           "Required parameter 'metadata' type String is not present",
		"POST /nacos/v2/ns/service?":                                                                       "Required parameter 'serviceName' type String is not present",
		"DELETE /nacos/v2/ns/service?":                                                                     "Required request parameter 'serviceName'",
		"PUT /nacos/v2/ns/operator/switches?":                                                              "Required parameter 'entry' type String is not present",
		"PUT /nacos/v2/ns/operator/switches?entry=e":                                                       "Required parameter 'value' type String is not present",
	} {
		r := n.do(t, request, nil, nil)
		require.Equal(t, 400, r.status, request)
		require.Contains(t, r.body, want, request)
	}
	require.Zero(t, n.registry.Counts().Services)
}

// Reads with consistent=true wait until this node has all acknowledged writes. Other reads do
// not wait.
func TestConsistent_ReadsWait(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	reads := []string{
		"GET /nacos/v1/ns/instance/list?serviceName=g@@s", "GET /nacos/v2/ns/instance/list?serviceName=g@@s",
		"GET /nacos/v1/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80", "GET /nacos/v2/ns/instance?serviceName=g@@s&ip=10.0.0.1&port=80",
		"GET /nacos/v1/ns/service?serviceName=g@@s", "GET /nacos/v2/ns/service?serviceName=g@@s",
		"GET /nacos/v1/ns/service/list?pageNo=1&pageSize=9", "GET /nacos/v2/ns/service/list?pageNo=1&pageSize=9",
		"GET /nacos/v1/ns/instance/statuses?key=g@@s", "HEAD /nacos/v1/ns/instance/list?serviceName=g@@s",
		"GET /nacos/v1/ns/operator/switches?",
	}
	n.persistent.wait = func() error { return consistency.ErrNoLeader }
	for _, read := range reads {
		require.Equal(t, 200, n.do(t, read, nil, nil).status, read)
		require.Equal(t, 200, n.do(t, read+"&consistent=false", nil, nil).status, read)
		require.Equal(t, 503, n.do(t, read+"&consistent=true", nil, nil).status, read)
	}
	r := n.do(t, "GET /nacos/v1/ns/instance/list?serviceName=a&consistent=maybe", nil, nil)
	require.Equal(t, 400, r.status)
	require.Contains(t, r.body, `consistent is "maybe": it must be true or false`)

	n.persistent.wait = func() error {
		svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: "late"}
		i := host("10.0.0.9", func(i *naming.Registration) { i.Ephemeral = false })
		return n.persistent.Publish(t.Context(), consistency.Publication{
			Service: svc, Publisher: "10.0.0.9:80", Instances: []*naming.Registration{i},
		})
	}
	require.NotContains(t, n.do(t, "GET /nacos/v1/ns/instance/list?serviceName=g@@late", nil, nil).body, "10.0.0.9")
	require.Contains(t, n.do(t, "GET /nacos/v1/ns/instance/list?serviceName=g@@late&consistent=true", nil, nil).body, "10.0.0.9")
}
