package httpapi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"rollcall/internal/problem"

	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"

	"github.com/stretchr/testify/require"
)

func TestServer_CloseTwiceAndWithoutStart(t *testing.T) {
	n := open(t, Config{}, operator{})
	address := n.listener.Addr().String()
	n.run(t)()
	require.NoError(t, n.Close())
	_, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	require.Error(t, err)

	n = open(t, Config{}, operator{})
	require.NoError(t, n.Close())
	_, err = n.udp.socket.WriteTo([]byte("x"), n.udp.socket.LocalAddr())
	require.ErrorIs(t, err, net.ErrClosed)
}

func TestServer_NotReady(t *testing.T) {
	n := start(t)
	n.persistent.Fail(errors.New("loading"))
	for _, request := range []string{"GET /nacos/v1/ns/instance/list?serviceName=s", "POST /nacos/v2/ns/instance", "GET /nacos/nope", "GET /nacos/"} {
		r := n.do(t, request, nil, nil)
		require.Equal(t, 503, r.status, request)
		require.Equal(t, "server is STARTINGnow, please try again later!", r.body)
	}
}

func TestServer_Paths(t *testing.T) {
	n := start(t)
	for request, want := range map[string]struct {
		status   int
		contains string
		header   string // "Name: value"
	}{
		"GET /nacos/actuator/prometheus":                   {200, "rollcall_services 0", ""},
		"GET /nacos/actuator/metrics":                      {200, `{"names":["rollcall_`, ""},
		"GET /nacos":                                       {302, "", "Location: nacos/"},
		"GET /nacos/":                                      {200, "Rollcall 1.2.3", "Content-Type: text/html;charset=UTF-8"},
		"GET /nacos/index.html":                            {200, "Rollcall 1.2.3", ""},
		"GET /":                                            {404, "Not found", "Content-Type: text/html;charset=utf-8"},
		"GET /nope":                                        {404, "Not found", ""},
		"GET /nacos/nope":                                  {404, `"message":"No message available","path":"/nacos/nope"}`, "Content-Type: application/json"},
		"GET /nacos/v1/ns/instance/list//":                 {404, "No message", ""},
		"GET /nacos//v1/ns/instance/list":                  {404, "No message", ""},
		"GET /nacos/v1/ns/../ns/instance/list":             {404, "No message", ""},
		"GET /nacos/v1/ns/instance/list;x=1":               {404, "No message", ""},
		"GET /nacos/V1/ns/instance/list":                   {404, "No message", ""},
		"POST /nacos/v1/ns/instance/list":                  {405, `"status":405,"error":"Method Not Allowed","message":"Method 'POST' is not supported."`, "Allow: GET,HEAD,OPTIONS"},
		"OPTIONS /nacos/v1/ns/instance":                    {405, "", "Allow: PATCH,POST,DELETE,PUT,GET,HEAD,OPTIONS"},
		"OPTIONS /nacos/v2/ns/instance":                    {200, "", "Allow: PATCH,POST,DELETE,PUT,GET,HEAD,OPTIONS"},
		"OPTIONS /nacos/v2/ns/instance/beat":               {200, "", "Allow: PUT,OPTIONS"},
		"NONSENSE /nacos/v2/ns/instance":                   {405, "'NONSENSE'", ""},
		"HEAD /nacos/v1/ns/instance/list?serviceName=s":    {200, "", "Content-Type: application/json"},
		"GET /nacos/v2/ns/instance/statuses/g@@s":          {200, `{"ips":[]}`, ""},
		"GET /nacos/v2/ns/instance/statuses/dev%23%23g@@s": {200, `{"ips":[]}`, ""},
		"GET /nacos/v2/ns/instance/statuses/g%40%40s":      {200, `{"ips":[]}`, ""},
	} {
		t.Run(request, func(t *testing.T) {
			r := n.do(t, request, nil, nil)
			require.Equal(t, want.status, r.status, r.body)
			require.Contains(t, r.body, want.contains)
			if want.header != "" {
				name, value, _ := strings.Cut(want.header, ": ")
				require.Equal(t, value, r.header.Get(name))
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	const illegal = "[] 400 Param 'namespaceId/tenant' is illegal, illegal characters should not appear in the param.\r\n"
	for name, c := range map[string]struct {
		request string
		v1, v2  string // content type, status and body
	}{
		"parameter":            {"POST instance?serviceName=g@@s&ip=10.0.0.1&port=80&namespaceId=a.b", illegal, illegal},
		"value":                {"POST instance?serviceName=g@@s&ip=10.0.0.1&port=80&weight=x", `[text/plain;charset=UTF-8] 400 Param 'weight' is illegal, 'x' should be a number.`, `[application/json] 400 {"code":20002,"message":"parameter validate error","data":"Param 'weight' is illegal, 'x' should be a number."}`},
		"kind":                 {"POST instance?serviceName=g@@s&ip=10.0.0.1&port=80&ephemeral=false", "[text/plain;charset=UTF-8] 400 errCode: 400, errMsg: Current service g@@s is ephemeral service, can't register persistent instance. ", `[application/json] 400 {"code":30000,"message":"server error","data":"errCode: 400, errMsg: Current service g@@s is ephemeral service, can't register persistent instance. "}`},
		"unknown":              {"GET instance?serviceName=g@@s&ip=10.0.0.2&port=80", "[text/plain;charset=UTF-8] 404 no matched ip found!", `[application/json] 404 {"code":20004,"message":"resource not found","data":"no matched ip found!"}`},
		"no service":           {"GET service?serviceName=g@@none", "[text/plain;charset=UTF-8] 400 service not found, namespace: public, serviceName: g@@none", `[application/json] 400 {"code":21008,"message":"service not exist","data":"service not found, namespace: public, serviceName: g@@none"}`},
		"no service to update": {"PUT instance?serviceName=g@@none&ip=10.0.0.1&port=80", "[text/plain;charset=UTF-8] 400 service not found, namespace: public, service: Service{namespace='public', group='g', name='none', ephemeral=true, revision=0}", `[application/json] 400 {"code":21004,"message":"instance error","data":"service not found, namespace: public, service: Service{namespace='public', group='g', name='none', ephemeral=true, revision=0}"}`},
		"another":              {"POST service?serviceName=new", "[text/plain;charset=UTF-8] 500 caused: oops;", `[application/json] 500 {"code":30000,"message":"server error","data":"oops"}`},
	} {
		t.Run(name, func(t *testing.T) {
			method, path, _ := strings.Cut(c.request, " ")
			for prefix, want := range map[string]string{" /nacos/v1/ns/": c.v1, " /nacos/v2/ns/": c.v2} {
				n.persistent.Interrupt(func() { n.persistent.Fail(errors.New("oops")) })
				r := n.do(t, method+prefix+path, nil, nil)
				n.persistent.Fail(nil)
				require.Equal(t, want, fmt.Sprint(r.header["Content-Type"], " ", r.status, " ", r.body))
			}
		})
	}
}

// Pages of other sites may read what is public, and change nothing, not even with GET.
func TestServer_RefusesWritesOfOtherSites(t *testing.T) {
	n := start(t)
	const register = "POST /nacos/v1/ns/instance?serviceName=s&ip=10.0.0.1&port=80"
	for name, c := range map[string]struct {
		request string
		header  http.Header
		status  int
	}{
		"another site":       {register, http.Header{"Sec-Fetch-Site": {"cross-site"}}, 403},
		"an older browser":   {register, http.Header{"Origin": {"http://example.com"}}, 403},
		"a GET with effect":  {"GET /nacos/v2/core/loader/reloadCurrent?count=9", http.Header{"Sec-Fetch-Site": {"cross-site"}}, 403},
		"a read":             {"GET /nacos/v1/ns/instance/list?serviceName=s", http.Header{"Sec-Fetch-Site": {"cross-site"}}, 200},
		"its own page":       {register, http.Header{"Sec-Fetch-Site": {"same-origin"}}, 200},
		"a typed address":    {register, http.Header{"Sec-Fetch-Site": {"none"}}, 200},
		"no browser, a name": {register, http.Header{"User-Agent": {"curl"}}, 200},
	} {
		require.Equal(t, c.status, n.do(t, c.request, c.header, nil).status, name)
	}
}

func TestLoader_ClientsMoveOnlyToNodes(t *testing.T) {
	r := start(t).do(t, "GET /nacos/v2/core/loader/reloadCurrent?count=9&redirectAddress=10.9.9.9:8848", nil, nil)
	require.Equal(t, 400, r.status)
	require.Contains(t, r.body, "rollcall node list")
}

func TestServer_APanicIsAnErrorInTheLog(t *testing.T) {
	var log bytes.Buffer
	n := open(t, Config{}, operator{}) // which cannot set a log level
	n.useGuard(access.New(access.Config{Observe: true}, n.router, nil, problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil))), nil))
	stop := n.run(t)
	a := n.do(t, "PUT /nacos/v1/ns/operator/log?logName=a&logLevel=b", nil, nil)
	require.Equal(t, http.StatusInternalServerError, a.status, a.body)
	stop()
	require.Regexp(t, `level=ERROR .*request="PUT /nacos/v1/ns/operator/log" .*stack=.*SetLogLevel`, log.String())
}

func TestBody_TooLarge(t *testing.T) {
	n := start(t)
	large := strings.Repeat("x", web.MaxForm)
	for _, body := range []struct{ contentType, text string }{
		{form, "serviceName=s&ip=10.0.0.1&port=80&x=" + large},
		{"multipart/form-data; boundary=b", "--b\r\nContent-Disposition: form-data; name=\"x\"\r\n\r\n" + large + "\r\n--b--\r\n"},
	} {
		q, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.listener.Addr().String()+"/nacos/v1/ns/instance", strings.NewReader(body.text))
		require.NoError(t, err)
		q.Header.Set("Content-Type", body.contentType)
		r, err := http.DefaultClient.Do(q)
		require.NoError(t, err)
		text, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		require.NoError(t, r.Body.Close())
		require.Equal(t, http.StatusRequestEntityTooLarge, r.StatusCode)
		require.Contains(t, string(text), "2097152 bytes")
	}
}
