package differential

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"rollcall/integration"
)

// call is an endpoint or a gRPC request in one of its uses.
type call struct {
	method, path string // for gRPC, no method and the type of the request
	use          string // parameters that select the use
	params       []param
}

// param is a parameter, a header, or a field of a gRPC request.
type param struct {
	name, value, second string
	optional            bool    // sent only in its own cases
	fields              []param // of an object; a name that ends in [] is a list of one object
}

func (c call) String() string {
	return strings.Join(strings.Fields(c.method+" "+strings.TrimPrefix(c.path, "/nacos/")+" "+c.use), " ")
}

func (c call) is(pattern string) bool { return regexp.MustCompile(pattern).MatchString(c.String()) }

// leftOut returns the reason for each pattern of endpoints that are not compared.
func leftOut() map[string]string {
	return map[string]string{
		`^\w+ (/|v3/|$)`:                            "Nacos 2.5.1 has no such path",
		` (v1/ns/api/|serverlist)`:                  "only Nacos 1.x has it",
		`^(POST|PUT|DELETE) v./core/(cluster|ops)/`: "it changes the members, Raft or the logs of the whole server",
		`/loader/(reload|smart)`:                    "it closes the connections of other cases",
		`/users/admin`:                              "it succeeds once in the life of a server",
	}
}

// longLived is metadata with which an ephemeral instance outlasts the test without heartbeats.
const longLived = `"preserved.heart.beat.timeout":"3600000","preserved.ip.delete.timeout":"3600000"`

// values returns the value of each parameter, and the second one for a repetition. They differ from the
// defaults and from what exists, so that a parameter without effect shows. # is the number of the case, {run}
// that of the run, and {n} a digit; {id} and {nid} are the server's numbers of a configuration and of its history.
func values() map[string][2]string {
	byNames := map[string][2]string{
		"serviceName serviceNameParam expr dataId": {"name#", "other#"},
		"groupName groupNameParam group":           {"grp", "other"},
		"namespaceId namespace tenant":             {"ns{run}", "other{run}"},
		"customNamespaceId":                        {"ns#", "other#"},
		"namespaceName namespaceShowName":          {"shown#", "other#"},
		"key":                                      {"ns{run}##grp@@name#", "other"},
		"ip clientIP":                              {"127.0.0.9", "127.0.0.10"},
		"port":                                     {"9001", "9002"},
		"udpPort checkPort":                        {"901{n}", "9020"},
		"clusterName cluster clusters":             {"east", "west"},
		"weight":                                   {"2.{n}", "4"},
		"protectThreshold":                         {"0.2{n}", "0.5"},
		"metadata":                                 {`{"key":"new{n}",` + longLived + `}`, `{"second":"x",` + longLived + `}`},
		"selector":                                 {`{"type":"label","expression":"CONSUMER.label.a = PROVIDER.label.a"}`, `{"type":"none"}`},
		"healthChecker":                            {`{"type":"HTTP","path":"/up{n}"}`, `{"type":"TCP"}`},
		"instances":                                {`[{"ip":"127.0.0.9","port":9001,"clusterName":"east"}]`, `[]`},
		"beat":                                     {`{"ip":"127.0.0.9","port":9001,"weight":2,"metadata":{` + longLived + `}}`, `{}`},
		"consistencyType":                          {"persist", "ephemeral"},
		"clientId":                                 {"127.0.0.9:9001#false", "other"},
		"pageNo sampleTime":                        {"1", "2"},
		"pageSize":                                 {"1{n}", "5"},
		"content config_detail":                    {"text: new{n}", "other"},
		"type types":                               {"yaml", "json"},
		"tag":                                      {"blue", "green"},
		"betaIps Header-betaIps":                   {"127.0.1.{n}", "127.0.2.1"},
		"casMd5 Header-casMd5 md5":                 {oldMD5, "0123456789abcdef0123456789abcdef"},
		"id ids":                                   {"{id}", "1234567890"},
		"nid":                                      {"{nid}", "1234567890"},
		"search":                                   {"accurate", "blur"},
		"show":                                     {"all", "other"},
		"delType":                                  {"ids", "other"},
		"policy":                                   {"OVERWRITE", "SKIP"},
		"Listening-Configs":                        {"name#\x02grp\x02\x02ns{run}\x01", "other"},
		"username":                                 {"user#", "other#"},
		"password newPassword":                     {newPassword, "other password"},
		"role":                                     {"role#", "other#"},
		"resource":                                 {"ns#:*:*", "other#:*:*"},
		"action":                                   {"rw", "r"},
		"entry":                                    {"pushCacheMillis", "other"},
		"value":                                    {"10000", "20000"},
		"logName":                                  {"naming-main", "naming-push"},
		"logLevel":                                 {"INFO", "WARN"},
		"language":                                 {"en-US", "zh-CN"},
		"address keyword":                          {"127.0.0.1", "other"},
		"state":                                    {"UP", "DOWN"},
		"module":                                   {"naming", "config"},
		"clientVersion":                            {"Nacos-Java-Client:v2.5.1", "other"},
		"app appName desc namespaceDesc use effect schema config_tags configTags encryptedDataKey src_user srcUser instanceId instance source": {
			"new{n}", "other",
		},
		"healthy valid enabled enable ephemeral useInstancePort4Check onlyStatus aggregation": {"false", "true"},
		"healthyOnly enabledOnly hasIpCount withInstances responsibleOnly detail reset debug consistent all beta subscribe listen " +
			"checkNamespaceIdExist export exportV2 import clone": {"true", "false"},
	}
	out := make(map[string][2]string)
	for names, v := range byNames {
		for name := range strings.FieldsSeq(names) {
			out[name] = v
		}
	}
	return out
}

// uses returns, for patterns of endpoints, changes to the described parameters and then the uses of the
// endpoint. A word adds a parameter: name=value with another value, ?name as an optional one. A use that
// begins with "label:" has only its own parameters.
func uses() map[string][]string {
	const (
		publication = "use effect schema ?tag ?Header-betaIps ?Header-casMd5 ?casMd5 ?betaIps ?groupName "
		release     = " group dataId content appName encryptedDataKey ?Header-casMd5"
		export      = " tenant group dataId appName ids"
	)
	return map[string][]string{
		`^POST v1/ns/instance$`:                            {"?cluster ?enable"},
		`^(PUT|DELETE) v1/ns/instance$`:                    {"?cluster ?enable", "", "ephemeral=true"},
		`^(PUT|DELETE) v2/ns/instance$`:                    {"", "", "ephemeral=true"},
		`^PATCH v1/ns/instance$`:                           {"?cluster ?healthy"},
		`^(PATCH v2/ns/instance|PUT v2/ns/instance/beat)$`: {"serviceName=grp@@name#"},
		`/metadata/batch$`:                                 {"", "", "consistencyType=ephemeral"},
		`^PUT v1/ns/health`:                                {"?valid"},
		`/ns/service/list$`:                                {listSelector},
		`^GET v1/cs/configs$`: {
			"?namespaceId ?tag ?show ?beta ?search", "", "show", "beta", "search", "search=blur", "export: export" + export, "exportV2: exportV2" + export,
		},
		`^POST v1/cs/configs$`: {
			publication + "?namespaceId ?src_user", "", "tag: tag tenant" + release, "beta: Header-betaIps tenant" + release,
			"import: import namespace policy src_user", "clone: clone tenant policy src_user",
		},
		`^POST v2/cs/config$`:                {publication + "configTags ?config_tags ?tenant ?srcUser", "", "tag: tag namespaceId" + release},
		`^DELETE v1/cs/configs$`:             {"?namespaceId ?tag ?beta ?delType ?ids", "", "tag", "beta", "ids: delType ids"},
		`^(GET|DELETE) v2/cs/config$`:        {"?tag ?tenant", "", "tag"},
		`^GET v1/cs/history$`:                {"?search", "", "search"},
		`^GET v1/console/namespaces$`:        {"namespaceId=ns# ?show ?checkNamespaceIdExist", "", "show", "checkNamespaceIdExist"},
		`^DELETE v1/console/namespaces$`:     {"namespaceId=ns#"},
		`^PUT v1/console/namespaces$`:        {"namespace=ns#"},
		` v2/console/namespace$`:             {"namespaceId=ns#"},
		`^GET v1/auth/(users|roles)$`:        {"", "", "search=blur"},
		`^GET v1/auth/permissions$`:          {"?search", "", "search", "search=blur"},
		`^POST v1/auth/(login|users/login)$`: {"password=" + oldPassword},
	}
}

// listSelector is the selector of a list, which has other terms than that of a service.
const listSelector = `selector={"type":"label","expression":"INSTANCE.metadata.key='old'"}`

// with returns parameters with the changes of a text; see uses.
func with(t *testing.T, params []param, words string) []param {
	t.Helper()
	params, known := slices.Clone(params), values()
	for word := range strings.FieldsSeq(words) {
		word, optional := strings.CutPrefix(word, "?")
		name, value, given := strings.Cut(word, "=")
		require.Contains(t, known, name, "values lacks a parameter")
		p := param{name: name, value: known[name][0], second: known[name][1], optional: optional}
		if given && value == p.second {
			p.second = p.value
		}
		if given {
			p.value = value
		}
		params = append(slices.DeleteFunc(params, func(old param) bool { return old.name == name }), p)
	}
	return params
}

// httpCalls returns the calls of the endpoints that a node describes, and logs those that are left out.
func httpCalls(t *testing.T, n *integration.Node) (calls []call) {
	t.Helper()
	var described struct {
		Paths map[string]map[string]struct{ Parameters []struct{ Name string } }
	}
	require.NoError(t, yaml.Unmarshal([]byte(n.Do(t, "GET", "/openapi.yaml", nil).Body), &described))
	omitted, endpoints := make(map[string]int), 0
	for _, path := range slices.Sorted(maps.Keys(described.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(described.Paths[path])) {
			c := call{method: strings.ToUpper(method), path: path}
			if reason := lookUp(c, leftOut()); reason != "" {
				omitted[reason]++
				continue
			}
			endpoints++
			for _, p := range described.Paths[path][method].Parameters {
				c.params = with(t, c.params, p.Name)
			}
			list := lookUp(c, uses())
			if len(list) < 2 {
				list = []string{strings.Join(list, ""), ""}
			}
			for _, use := range list[1:] {
				if label, own, only := strings.Cut(use, ": "); only {
					calls = append(calls, call{c.method, path, label, with(t, nil, own)})
				} else {
					calls = append(calls, call{c.method, path, use, with(t, c.params, list[0]+" "+use)})
				}
			}
		}
	}
	require.Len(t, omitted, len(leftOut()), "a reason to leave endpoints out applies to none")
	t.Logf("%d endpoints; left out: %v", endpoints, omitted)
	return calls
}

// lookUp returns the entry whose pattern matches a call.
func lookUp[T any](c call, byPattern map[string]T) (entry T) {
	for _, pattern := range slices.Sorted(maps.Keys(byPattern)) {
		if c.is(pattern) {
			return byPattern[pattern]
		}
	}
	return entry
}

// grpcCalls returns the requests that both servers accept from clients. Fuzzy watches are not in Nacos 2.5.1.
func grpcCalls(t *testing.T) []call {
	t.Helper()
	const (
		service  = "namespace groupName serviceName "
		instance = "instanceId ip port weight healthy enabled clusterName metadata "
		config   = "tenant group dataId "
		more     = "type desc appName config_tags use effect schema encryptedDataKey src_user ?tag ?betaIps"
	)
	request := func(kind, use, words, object, fields string) call {
		c := call{path: kind, use: use, params: with(t, nil, words)}
		if object != "" {
			c.params = append(c.params, param{name: object, fields: with(t, nil, fields)})
		}
		return c
	}
	return []call{
		request("ServerCheckRequest", "", "module", "", ""),
		request("HealthCheckRequest", "", "module", "", ""),
		request("ConnectionSetupRequest", "", "clientVersion tenant", "labels", "source module"),
		request("InstanceRequest", "register", service+"type=registerInstance", "instance", instance+"ephemeral=true"),
		request("InstanceRequest", "deregister", service+"type=deregisterInstance", "instance", instance+"ephemeral=true"),
		request("PersistentInstanceRequest", "register", service+"type=registerInstance", "instance", instance+"ephemeral"),
		request("PersistentInstanceRequest", "deregister", service+"type=deregisterInstance", "instance", instance+"ephemeral"),
		request("BatchInstanceRequest", "register", service+"type=batchRegisterInstance", "instances[]", instance+"ephemeral=true"),
		request("ServiceQueryRequest", "", service+"cluster healthyOnly udpPort", "", ""),
		request("ServiceListRequest", "", service+"pageNo pageSize "+listSelector, "", ""),
		request("SubscribeServiceRequest", "", service+"clusters subscribe", "", ""),
		request("ConfigQueryRequest", "", config+"?tag", "", ""),
		request("ConfigPublishRequest", "", config+"content ?casMd5", "additionMap", more),
		request("ConfigPublishRequest", "tag", config+"content ?casMd5", "additionMap", "appName encryptedDataKey tag"),
		request("ConfigPublishRequest", "beta", config+"content ?casMd5", "additionMap", "appName encryptedDataKey betaIps"),
		request("ConfigRemoveRequest", "", config+"?tag", "", ""),
		request("ConfigRemoveRequest", "tag", config+"tag", "", ""),
		request("ConfigBatchListenRequest", "", "listen", "configListenContexts[]", config+"md5"),
	}
}
