package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/agent"
)

func fuzzRequest(method, query, contentType, body string) *http.Request {
	return &http.Request{
		Method: method, URL: &url.URL{Path: "/", RawQuery: query}, Header: http.Header{"Content-Type": {contentType}},
		Body: io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body)),
	}
}

type noServices struct{ Registry }

func (noServices) Service(naming.ServiceKey) (naming.Service, bool) { return naming.Service{}, false }

func (noServices) PublishesAddress(naming.ServiceKey, string, int) bool { return false }

func (noServices) InstancesAt(naming.ServiceKey, string, int) []*naming.Registration { return nil }

// Every reader of parameters answers or refuses with an error of its own.
func FuzzReaders(f *testing.F) {
	for _, s := range []string{
		"", "serviceName=s&ip=10.0.0.1&port=80", "serviceName=G1@@s&ip=h&port=0&weight=1e2&metadata=a=1&healthy=no&ephemeral=false&clusterName=c&enabled=t",
		"serviceName=@@s", "serviceName=G1@@", "serviceName=%20", "serviceName=a@@b@@c&groupName=@", "key=n%23%23G1@@s", "key=@@", "key=%23%23@@",
		`instances=[{"ip":"10.0.0.1","port":80},null]&metadata={"a":"b"}`, `selector={"type":"label","expression":"CONSUMER.label.a = PROVIDER.label.a"}&protectThreshold=0.5`,
		"selector=%257B%257D", "selector=%25zz", "pageNo=9223372036854775807&pageSize=-1", "weight=NaN&protectThreshold=Inf", "entry=x&value=", "namespaceId=%00&groupName=%FF", "weight=0x1p3&port=%2B80",
	} {
		f.Add(s)
	}
	guard := access.New(access.Config{Observe: true}, consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), nil, problem.NewReporter(nil), nil)
	var pass *access.Pass[Backend]
	require.NoError(f, access.NewGate(guard, nil, Backend{}).Serve(f.Context(), access.Request{Permission: access.Open, Anytime: true},
		func(_ context.Context, p *access.Pass[Backend]) error { pass = p; return nil }))
	f.Fuzz(func(t *testing.T, query string) {
		p, err := web.Parse(fuzzRequest("GET", query, "", ""), nil)
		own := func(err error) bool {
			var invalid *naming.InvalidError
			var filter *web.Error
			switch {
			case err == nil:
				return true
			case errors.As(err, &invalid):
				require.NotEmpty(t, invalid.Text)
			case errors.As(err, &filter):
				require.Equal(t, 400, filter.Status)
				require.True(t, json.Valid(filter.Body("/\xff")))
			default:
				require.NoError(t, err)
			}
			return false
		}
		if !own(err) {
			return
		}
		shown := func(svc naming.ServiceKey, i *naming.Registration, err error) {
			if !own(err) || naming.CheckKey(svc) != nil || naming.CheckInstance(i, naming.DefaultMetadataLimit) != nil {
				return
			}
			info := &naming.ServiceInfo{Key: svc, Hosts: []*naming.Registration{i}}
			require.True(t, json.Valid(wire.ServiceInfoHTTP(info)), "%s", wire.ServiceInfoHTTP(info))
		}
		for version := range 3 {
			q := &request{Request: fuzzRequest("GET", query, "", ""), params: p, dialect: dialect{version: version}, guard: guard, pass: pass, registry: noServices{}, entry: &entry{route: route{permission: access.Open}}}
			svc, i, err := q.described(true)
			shown(svc, i, err)
			_, err = q.groupedService("serviceName")
			own(err)
			_, err = q.groupedService("key")
			own(err)
			settings, err := q.settings(naming.KindNone)
			if own(err) && settings.ProtectThreshold-settings.ProtectThreshold == 0 { // the registry refuses what is not finite
				require.True(t, json.Valid(object(settingsFields(&settings)...)))
			}
			_, _, err = q.checker()
			own(err)
			_, _, err = q.redirect()
			own(err)
			_, _, err = q.page(1)
			own(err)
			_, err = pageV3(q, []int{1, 2}, func(int) raw { return raw("1") })
			own(err)
			_, _, _, err = q.serviceAndAddress()
			own(err)
		}
		_, err = instanceKeys(p["instances"])
		own(err)
		for _, name := range []string{"pageNo", "pageSize", "healthy"} {
			_, err = p.Integer(name, 1)
			own(err)
			_, err = p.Boolean(name, true)
			own(err)
		}
		agent.AcceptsUDP(query, naming.DefaultSwitches())
	})
}

// A heartbeat's instance that the validator lets pass is shown whole.
func FuzzBeat(f *testing.F) {
	for _, s := range []string{
		`{"port":9080,"ip":"10.42.7.19","weight":1.0,"serviceName":"G1@@s","cluster":"DEFAULT","metadata":{"zone":"east"},"scheduled":false,"period":5000,"stopped":false}`,
		`{"ip":"10.0.0.9","port":"80","weight":"2.5","cluster":7,"ephemeral":"true"}`, `{"ip":"\u0000"}`, `{"ip":"h","ephemeral":false}`, `{"ip":"h","weight":1e999}`,
		`{"ip":"h","metadata":{"a":{}}}`, `{"ip":"h","metadata":{"a":"\ud800","b":null,"c":1}}`, `{"ip":"a","ip":"b","IP":"c"}`, "null", "{}", "[]", "", "{\"ip\":\"\xff\"}", `{"ip":"h","clusterName":"x","instanceId":"y","healthy":false}`,
	} {
		f.Add(s, "DEFAULT")
	}
	f.Add(`{"ip":"h"}`, "a b")
	f.Fuzz(func(t *testing.T, raw, cluster string) {
		i, err := beatInstance(raw, "s", cluster)
		if err != nil {
			var invalid *naming.InvalidError
			require.ErrorAs(t, err, &invalid)
			require.Equal(t, "beat", invalid.Field)
			require.Nil(t, i)
			return
		}
		require.True(t, i.Ephemeral && i.Healthy && i.Enabled)
		require.Empty(t, i.ID)
		require.NotEmpty(t, i.IP)
		if naming.CheckInstance(i, naming.DefaultMetadataLimit) != nil {
			return
		}
		svc := naming.ServiceKey{Namespace: "n", Group: "g", Name: "s"}
		var shown struct{ Hosts []wire.Instance }
		body := wire.ServiceInfoHTTP(&naming.ServiceInfo{Key: svc, Hosts: []*naming.Registration{i}})
		require.NoError(t, json.NewDecoder(bytes.NewReader(body)).Decode(&shown), "%s", body)
		back := shown.Hosts[0].Naming(true).Pack()
		back.ID = ""
		require.True(t, i.Equal(back), "%+v\n%s", i, body)
	})
}
