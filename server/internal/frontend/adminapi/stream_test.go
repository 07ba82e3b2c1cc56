package adminapi

import (
	"bufio"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/monitor/live"
)

// viewer reads a stream.
type viewer struct{ *bufio.Scanner }

func (n *node) view(t *testing.T, topics string, header http.Header) viewer {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.address+prefix+"stream?topics="+url.QueryEscape(topics), nil)
	require.NoError(t, err)
	maps.Copy(req.Header, header)
	resp, err := (&http.Client{Transport: new(http.Transport), Timeout: wait}).Do(req)
	require.NoError(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	require.Equal(t, http.StatusOK, resp.StatusCode)
	require.Equal(t, "no", resp.Header.Get("X-Accel-Buffering"))
	return viewer{bufio.NewScanner(resp.Body)}
}

// data returns the data of the next message, or nothing at the end of the stream.
func (v viewer) data() string {
	for v.Scan() {
		if data, ok := strings.CutPrefix(v.Text(), "data: "); ok {
			return data
		}
	}
	return ""
}

func (v viewer) next(t *testing.T) (u api.Update) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(v.data()), &u))
	return u
}

func (n *node) registerForViewers(t *testing.T, namespace, name string, port int) {
	t.Helper()
	svc := naming.ServiceKey{Namespace: namespace, Group: naming.DefaultGroup, Name: name}
	require.NoError(
		t, n.backend.Registry.RegisterAddress(t.Context(), svc, new(naming.NewRegistration("127.0.0.1", port))),
	)
}

func TestStream_SendsTheFirstStateAndMergesChanges(t *testing.T) {
	t.Parallel()
	n := start(t)
	topic := api.ServiceTopic("public", naming.DefaultGroup, "a,b%")
	v := n.view(t, topic+",nodes", nil)
	first := v.next(t)
	require.Equal(t, topic, first.Topic)
	require.True(t, first.Reset)
	require.Contains(t, string(first.List), `"hosts":[]`)
	require.Len(t, v.next(t).Nodes, 2)
	for port := 1; port <= 100; port++ {
		n.registerForViewers(t, "public", "a,b%", port)
	}
	last := v.next(t)
	for !strings.Contains(string(last.List), `"port":100,`) {
		last = v.next(t)
	}
	require.Less(t, last.Revision, uint64(100))
}

func TestStream_ShowsOnlyPermittedServicesAndEndsWithTheRight(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	shop := n.login(t, "shop")
	for _, topic := range []string{"nodes", "service:orders"} {
		n.do(t, "GET "+prefix+"stream?topics="+topic, shop, nil).requireError(t, http.StatusForbidden, api.CodeForbidden, "")
	}
	v := n.view(t, "services,events", shop)
	require.Equal(t, api.Update{Topic: api.TopicServices, Revision: 1, Reset: true}, v.next(t))
	require.Equal(t, api.Update{Topic: api.TopicEvents, Revision: 2, Reset: true}, v.next(t))
	for _, namespace := range []string{"public", "shop"} {
		n.registerForViewers(t, namespace, "orders", 1)
	}
	require.Equal(t, []api.ServiceName{{Namespace: "shop", Group: naming.DefaultGroup, Service: "orders"}}, v.next(t).Services)
	events := []api.Event{{Kind: api.EventNodeLost}, {Namespace: "public", Group: "g", Service: "s"}, {Namespace: "shop", Group: "g", Service: "s"}}
	for _, e := range events {
		n.backend.Viewers.Recorded(e)
	}
	require.Equal(t, events[2:], v.next(t).Events)

	require.Less(t, n.do(t, "DELETE "+prefix+"users/shop/roles/shop", n.login(t, "admin"), nil).status, 300)
	n.registerForViewers(t, "shop", "secret", 1)
	require.Contains(t, v.data(), `"code":"forbidden"`)
	require.Empty(t, v.data())
}

func TestStream_RefusesBadTopicsAndTooManyViewers(t *testing.T) {
	n := start(t)
	for query, words := range map[string]string{
		"": "topics is missing", "topics=node": `unknown topic "node"`, "topics=nodes,": `unknown topic ""`, "topics=service:": "service",
		"topics=service:a%25": "wrong escape", "topics=" + strings.Repeat("nodes,", maxTopics): "limit is 100",
	} {
		n.do(t, "GET "+prefix+"stream?"+query, nil, nil).requireError(t, http.StatusBadRequest, api.CodeInvalid, words)
	}
	require.Equal(t, http.StatusOK, n.do(t, "HEAD "+prefix+"stream?topics=nodes", nil, nil).status)
	for range live.MaxViewers {
		n.view(t, "services", nil)
	}
	n.do(t, "GET "+prefix+"stream?topics=nodes", nil, nil).requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "200 streams")
}
