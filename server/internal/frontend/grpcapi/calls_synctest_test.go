package grpcapi

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// One row for each request: what clients have afterwards, and the answer. Before it, this
// connection has 10.0.0.7:80 in service s, and service p has the persistent 10.0.0.8:80.
func TestCalls(t *testing.T) {
	const (
		key        = `"namespace":"public","groupName":"g","serviceName":"s"`
		durable    = `"namespace":"public","groupName":"g","serviceName":"p"`
		unknown    = `"namespace":"public","groupName":"g","serviceName":"none"`
		ephemeral  = `s ID 10.0.0.7:80 DEFAULT w=1 healthy=true enabled=true map[]`
		persistent = `p 10.0.0.8:80 10.0.0.8:80 DEFAULT w=1 healthy=true enabled=true map[]`
		ok         = `{"resultCode":200,"errorCode":0,`
		empty      = `"groupName":"g","clusters":"","cacheMillis":10000,"hosts":[],"lastRefTime":946684799999`
		rest       = `,"checksum":"","allIPs":false,"allIps":false,"reachProtectionThreshold":false,"valid":true}`
	)
	unchanged := []string{persistent, ephemeral}
	for name, c := range map[string]struct {
		typ, body string
		published []string
		answer    string
	}{
		"register": {
			"InstanceRequest", `{` + key + `,"type":"registerInstance","instance":{"ip":"10.0.0.1","port":80}}`,
			[]string{persistent, strings.Replace(ephemeral, "0.7:", "0.1:", 1)},
			`InstanceResponse ` + ok + `"type":"registerInstance","success":true}`,
		},
		"register with everything": {
			"InstanceRequest", `{"namespace":"","groupName":"g","serviceName":"s","type":"registerInstance","instance":{"instanceId":"i","ip":"10.0.0.1","port":"80","weight":2.5,"healthy":false,"enabled":false,"ephemeral":false,"clusterName":"c","metadata":{"k":"v"}}}`,
			[]string{persistent, `s ID 10.0.0.1:80 c w=2.5 healthy=false enabled=false map[k:v]`},
			`InstanceResponse ` + ok + `"type":"registerInstance","success":true}`,
		},
		"deregister": {
			"InstanceRequest", `{` + key + `,"type":"deregisterInstance","instance":{"ip":"10.0.0.7","port":80}}`,
			[]string{persistent},
			`InstanceResponse ` + ok + `"type":"deregisterInstance","success":true}`,
		},
		"deregister without an instance": {
			"InstanceRequest", `{` + key + `,"type":"deregisterInstance"}`,
			[]string{persistent},
			`InstanceResponse ` + ok + `"type":"deregisterInstance","success":true}`,
		},
		"batch": {
			"BatchInstanceRequest", `{` + key + `,"type":"batchRegisterInstance","instances":[{"ip":"10.0.0.7","port":80},{"ip":"10.0.0.2","port":80}]}`,
			[]string{persistent, strings.Replace(ephemeral, "0.7:", "0.2:", 1), ephemeral},
			`BatchInstanceResponse ` + ok + `"type":"batchRegisterInstance","success":true}`,
		},
		"empty batch": {
			"BatchInstanceRequest", `{` + key + `,"type":"batchRegisterInstance","instances":[]}`,
			[]string{persistent},
			`BatchInstanceResponse ` + ok + `"type":"batchRegisterInstance","success":true}`,
		},
		"register a persistent one": {
			"PersistentInstanceRequest", `{` + durable + `,"type":"registerInstance","instance":{"ip":"10.0.0.1","port":80,"ephemeral":true}}`,
			[]string{strings.ReplaceAll(persistent, "0.8:", "0.1:"), persistent, ephemeral},
			`InstanceResponse ` + ok + `"type":"registerInstance","success":true}`,
		},
		"deregister a persistent one": {
			"PersistentInstanceRequest", `{` + durable + `,"type":"deregisterInstance","instance":{"ip":"10.0.0.8","port":80}}`,
			[]string{ephemeral},
			`InstanceResponse ` + ok + `"type":"deregisterInstance","success":true}`,
		},
		"query": {
			"ServiceQueryRequest", `{` + unknown + `}`, unchanged, `QueryServiceResponse ` + ok + `"serviceInfo":{"name":"none",` + empty + rest + `,"success":true}`,
		},
		"query without a name": {
			"ServiceQueryRequest", `{"groupName":"g"}`, unchanged, `QueryServiceResponse ` + ok + `"serviceInfo":{"name":"",` + empty + rest + `,"success":true}`,
		},
		"subscribe": {
			"SubscribeServiceRequest", `{` + unknown + `,"subscribe":true,"clusters":""}`, unchanged,
			`SubscribeServiceResponse ` + ok + `"message":"success","serviceInfo":{"name":"none",` + strings.Replace(empty, "799999", "800000", 1) + rest + `,"success":true}`,
		},
		"unsubscribe": {
			"SubscribeServiceRequest", `{` + unknown + `,"subscribe":false}`, unchanged, `SubscribeServiceResponse ` + ok + `"message":"success","serviceInfo":{"name":"none",` + empty + rest + `,"success":true}`,
		},
		"list": {
			"ServiceListRequest", `{"namespace":"public","groupName":"g","serviceName":"","pageNo":2,"pageSize":1,"selector":""}`,
			unchanged, `ServiceListResponse ` + ok + `"count":2,"serviceNames":["s"],"success":true}`,
		},
		"list without a group": {
			"ServiceListRequest", `{"namespace":"public","pageNo":1,"pageSize":10}`, unchanged, `ServiceListResponse ` + ok + `"count":0,"serviceNames":[],"success":true}`,
		},
		"health": {"HealthCheckRequest", `{}`, unchanged, healthy},

		"unknown type":     {"NoSuchRequest", `{}`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":302,"message":"RequestHandler Not Found","success":false}`},
		"no type":          {"", `{}`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":302,"message":"RequestHandler Not Found","success":false}`},
		"an answer's type": {"InstanceResponse", `{}`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":302,"message":"RequestHandler Not Found","success":false}`},
		"no JSON":          {"InstanceRequest", `x`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":502,"message":"errCode: 101, errMsg: Nacos deserialize failed.  ","success":false}`},
		"nothing":          {"ServiceQueryRequest", ``, unchanged, `ErrorResponse {"resultCode":500,"errorCode":502,"message":"errCode: 101, errMsg: Nacos deserialize failed.  ","success":false}`},
		"null":             {"HealthCheckRequest", `null`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":502,"message":"Invalid request","success":false}`},
		"blank service": {
			"InstanceRequest", `{"groupName":"g","serviceName":" ","type":"registerInstance","instance":{"ip":"10.0.0.1"}}`, unchanged,
			`ErrorResponse {"resultCode":500,"errorCode":400,"message":"Param 'serviceName' is illegal, serviceName is blank","success":false}`,
		},
		"blank group in a batch": {
			"BatchInstanceRequest", `{"serviceName":"s","type":"batchRegisterInstance","instances":[]}`, unchanged,
			`ErrorResponse {"resultCode":500,"errorCode":400,"message":"Param 'groupName' is illegal, groupName is blank","success":false}`,
		},
		"unsupported operation": {
			"InstanceRequest", `{` + key + `,"type":"other"}`, unchanged, `ErrorResponse {"resultCode":400,"errorCode":400,"message":"Unsupported request type other","success":false}`,
		},
		"no operation": {
			"PersistentInstanceRequest", `{` + key + `}`, unchanged, `ErrorResponse {"resultCode":400,"errorCode":400,"message":"Unsupported request type: Param 'type' is required.","success":false}`,
		},
		"wrong operation for a batch": {
			"BatchInstanceRequest", `{` + key + `,"type":"registerInstance","instances":[]}`, unchanged, `ErrorResponse {"resultCode":400,"errorCode":400,"message":"Unsupported request type registerInstance","success":false}`,
		},
		"no instance": {
			"InstanceRequest", `{` + key + `,"type":"registerInstance"}`, unchanged, `ErrorResponse {"resultCode":400,"errorCode":400,"message":"Instance can not be null.","success":false}`,
		},
		"no persistent instance": {
			"PersistentInstanceRequest", `{` + key + `,"type":"deregisterInstance"}`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":400,"message":"Param 'instance' is required.","success":false}`,
		},
		"no instances": {
			"BatchInstanceRequest", `{` + key + `,"type":"batchRegisterInstance"}`, unchanged, `ErrorResponse {"resultCode":500,"errorCode":400,"message":"Param 'instances' is required: a list, which may be empty.","success":false}`,
		},
		"null in a batch": {
			"BatchInstanceRequest", `{` + key + `,"type":"batchRegisterInstance","instances":[null]}`, unchanged, `BatchInstanceResponse {"resultCode":500,"errorCode":400,"message":"Param check invalid:instances[0] is null.","success":false}`,
		},
		"subscription to a bad name": {
			"SubscribeServiceRequest", `{"groupName":"g","serviceName":"a b","subscribe":true}`, unchanged,
			`SubscribeServiceResponse {"resultCode":500,"errorCode":400,"message":"Param check invalid:Param 'serviceName' is illegal, illegal characters should not appear in the param.","serviceInfo":{"name":"a b",` + empty + rest + `,"success":false}`,
		},
		"subscription to bad clusters": {
			"SubscribeServiceRequest", `{` + key + `,"subscribe":true,"clusters":"a.b"}`, unchanged,
			`SubscribeServiceResponse {"resultCode":500,"errorCode":400,"message":"Param check invalid:Param 'cluster' is illegal, illegal characters should not appear in the param.","serviceInfo":{"name":"s",` + empty + rest + `,"success":false}`,
		},
		"subscription to nothing": {
			"SubscribeServiceRequest", `{"groupName":"g","subscribe":true}`, unchanged,
			`ErrorResponse {"resultCode":500,"errorCode":400,"message":"Param 'serviceName' is illegal, serviceName is blank","serviceInfo":{"name":"",` + empty + rest + `,"success":false}`,
		},
		"query of a bad name": {
			"ServiceQueryRequest", `{"groupName":"*","serviceName":"s"}`, unchanged,
			`QueryServiceResponse {"resultCode":500,"errorCode":400,"message":"Param check invalid:Param 'group' is illegal, illegal characters should not appear in the param.","serviceInfo":{"name":"s",` + strings.Replace(empty, `"g"`, `"*"`, 1) + rest + `,"success":false}`,
		},
		"negative page": {
			"ServiceListRequest", `{"groupName":"g","pageNo":1,"pageSize":-1}`, unchanged, `ServiceListResponse {"resultCode":500,"errorCode":400,"message":"Param 'pageSize' is illegal, the value should not be below 0.","count":0,"serviceNames":[],"success":false}`,
		},
		"list of a bad group": {
			"ServiceListRequest", `{"groupName":"*","pageNo":1,"pageSize":1}`, unchanged, `ServiceListResponse {"resultCode":500,"errorCode":400,"message":"Param check invalid:Param 'group' is illegal, illegal characters should not appear in the param.","count":0,"serviceNames":[],"success":false}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				x := n.join(t)
				id := x.id(t)
				require.NoError(t, n.registry.Register(t.Context(), service("s"), id, host("10.0.0.7")))
				durable := host("10.0.0.8")
				durable.Ephemeral = false
				require.NoError(t, n.registry.RegisterAddress(t.Context(), service("p"), durable))
				require.Equal(t, c.answer, x.call(t, c.typ, c.body))
				var published []string
				for _, svc := range n.registry.Search(naming.Search{Visible: naming.AllVisible(), Namespace: "public"}) {
					for _, p := range n.registry.Publishers(svc) {
						i := p.Instance
						published = append(published, fmt.Sprintf("%s %s %s %s w=%v healthy=%v enabled=%v %v", svc.Name, strings.Replace(p.Client, id, "ID", 1), i.Key().Address(), i.Cluster, i.Weight, i.Healthy, i.Enabled, i.Metadata))
					}
				}
				require.ElementsMatch(t, c.published, published)
			})
		})
	}
}

// An invalid parameter or weight gets the response type of the request, other invalid instances
// only in batches and persistent ones. Everything else gets an ErrorResponse.
func TestRefusals(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		durable := host("10.0.0.8")
		durable.Ephemeral = false
		require.NoError(t, n.registry.RegisterAddress(t.Context(), service("persistent"), durable))
		require.NoError(t, n.registry.Register(t.Context(), service("ephemeral"), "other", host("10.0.0.7")))
		x := n.join(t)
		answer := func(typ, svc, instance string) string {
			body := `,"type":"registerInstance","instance":{` + instance + `}}`
			if typ == wire.TypeBatchInstance {
				body = `,"type":"batchRegisterInstance","instances":[{` + instance + `}]}`
			}
			return x.call(t, typ, named(svc)+body)
		}
		for _, c := range []struct{ instance, text string }{
			{`"ip":"10.0.0.999"`, "Param check invalid:Param 'ip' is illegal, '10.0.0.999' is neither an IP address nor a host name."},
			{`"ip":"10.0.0.1","weight":-1`, "instance format invalid: The weights range from 0.0 to 10000.0"},
			{`"ip":"10.0.0.1","clusterName":"a_b"`, "Instance 'clusterName' should be characters with only 0-9a-zA-Z-. (current: a_b)"},
		} {
			const refused = `Response {"resultCode":500,"errorCode":400,"message":"`
			own := `Instance` + refused + c.text + `","success":false}`
			require.Equal(t, own, answer(wire.TypePersistentInstance, "a", c.instance))
			require.Equal(t, `Batch`+strings.Replace(own, `","success"`, ` (instances[0])","success"`, 1), answer(wire.TypeBatchInstance, "a", c.instance))
			if strings.Contains(c.text, "clusterName") {
				own = strings.Replace(own, `InstanceResponse {"resultCode":500`, `ErrorResponse {"resultCode":400`, 1)
			}
			require.Equal(t, own, answer(wire.TypeInstance, "a", c.instance))
		}
		for typ, c := range map[string]struct{ svc, text string }{
			wire.TypeInstance:           {"persistent", "persistent service, can't register ephemeral"},
			wire.TypeBatchInstance:      {"persistent", "persistent service, can't batch register ephemeral"},
			wire.TypePersistentInstance: {"ephemeral", "ephemeral service, can't register persistent"},
		} {
			require.Equal(t, `ErrorResponse {"resultCode":400,"errorCode":400,"message":"errCode: 400, errMsg: Current service g@@`+c.svc+` is `+c.text+` instance. ","success":false}`,
				answer(typ, c.svc, `"ip":"10.0.0.1"`))
		}
		n.registry.interrupt(func() error { return errors.New("oops") })
		require.Equal(t, `ErrorResponse {"resultCode":500,"errorCode":500,"message":"oops","success":false}`, answer(wire.TypeInstance, "a", `"ip":"10.0.0.1"`))
		n.registry.interrupt(func() error { panic("oops") })
		require.Contains(t, answer(wire.TypeInstance, "a", `"ip":"10.0.0.1"`), "internal error")
		require.Equal(t, healthy, x.call(t, "HealthCheckRequest", "{}"))
	})
}
